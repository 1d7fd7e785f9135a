"""
Runs the ceph_argparse.py and ceph script of a release on command lines. Reads one JSON request per line of stdin and
writes one JSON reply per line of stdout:

  {"descriptions": TEXT}    -> {}                    sets the descriptions for all later requests
  {"validate": WORDS}       -> {"command", "stderr"} command is null if rejected; {"crash": TYPE} if the script crashes
  {"complete": WORDS}       -> {"lines"}
  {"help": WORDS, "columns": N} -> {"text"}
  {"send": LINE}            -> {"json"}              the JSON that ceph sends for a shell command line, or null;
                               {"flags": true}       if ceph consumes a word as its own flag, other than the format

Arguments: the directory of ceph_argparse.py, and the script ceph.
"""
import contextlib
import importlib.machinery
import importlib.util
import io
import json
import shlex
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, sys.argv[1])
import ceph_argparse  # noqa: E402


def load_ceph(path):
    loader = importlib.machinery.SourceFileLoader('ceph_script', path)
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader('ceph_script', loader))
    sys.argv = [path]
    loader.exec_module(module)
    return module


class State:
    text = '{}'
    commands = {}
    ceph = None
    no_flags = None


def narrowed(words):
    """Drops the commands with another first word. They cannot match, so this only saves time."""
    if not words:
        return State.commands
    known = {tag: cmd for tag, cmd in State.commands.items() if not cmd.get('flags', 0) & ceph_argparse.Flag.OBSOLETE}
    first = {tag: str(cmd['sig'][0].instance) for tag, cmd in known.items()}
    if words[0] not in first.values():
        return known
    return {tag: cmd for tag, cmd in known.items() if first[tag].startswith(words[0])}


def tagged(value):
    if isinstance(value, bool) or isinstance(value, str):
        return value
    if isinstance(value, int):
        return {'int': str(value)}
    if isinstance(value, float):
        return {'float': repr(value)}
    return [tagged(one) for one in value]


def validate(words):
    stderr = io.StringIO()
    try:
        with contextlib.redirect_stderr(stderr):
            command = ceph_argparse.validate_command(narrowed(words), list(words))
    except Exception as error:  # any exception that would end the real script with a traceback
        return {'crash': type(error).__name__}
    if not command:
        return {'command': None, 'stderr': stderr.getvalue()}
    command.pop('target', None) if isinstance(command.get('target'), tuple) else None
    poll = command.pop('poll', False)
    return {'command': {name: tagged(value) for name, value in command.items()}, 'poll': poll}


def printed(do):
    stdout = io.StringIO()
    with contextlib.redirect_stdout(stdout):
        do()
    return stdout.getvalue()


def sent(line):
    commands = []

    def record(cluster, target, cmd, *rest):
        commands.append(cmd)
        return 0, b'', ''
    ceph_argparse.send_command_retry = record
    State.ceph.cluster_handle = None
    State.no_flags = State.no_flags or vars(State.ceph.parse_cmdargs([])[1])
    with contextlib.redirect_stderr(io.StringIO()):
        try:
            args, words = State.ceph.parse_cmdargs(shlex.split(line))[1:]
        except SystemExit:
            return {'flags': True}
        if {**vars(args), 'output_format': None} != State.no_flags:
            return {'flags': True}
        State.ceph.new_style_command(args, words, ('mon', ''), narrowed(words), b'', False)
    return {'json': commands[0] if commands else None}


def answer(request):
    if 'descriptions' in request:
        State.text = request['descriptions']
        State.commands = ceph_argparse.parse_json_funcsigs(State.text, 'cli')
        return {}
    if 'validate' in request:
        return validate(request['validate'])
    if State.ceph is None:
        State.ceph = load_ceph(sys.argv[2])
    if 'send' in request:
        return sent(request['send'])
    if 'complete' in request:
        try:
            text = printed(lambda: State.ceph.complete(State.commands, list(request['complete']), ('mon', '')))
        except Exception as error:
            return {'crash': type(error).__name__}
        return {'lines': text.split('\n')[:-1]}

    class Columns:
        cols = request['columns']
        rows = 25
    State.ceph.Termsize = Columns
    partial = ' '.join(request['help'])
    while True:
        text = State.ceph.format_help(State.commands, partial=partial)
        if text or not partial:
            return {'text': text}
        partial = ' '.join(partial.split()[:-1])


for line in sys.stdin:
    print(json.dumps(answer(json.loads(line))), flush=True)
