import { execFileSync, spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'

/** tmux session of a fixed size that runs one program, and shows its exit code when it has exited. */
export class Tmux {
  readonly #socket = `cephwire-${randomUUID()}`

  constructor(size: { readonly columns: number; readonly rows: number }, command: readonly string[]) {
    const quoted = command.map(word => `'${word.replaceAll("'", "'\\''")}'`).join(' ')
    const script = `echo before; ${quoted}; echo "ended with $?"; cat`
    const place = ['-x', String(size.columns), '-y', String(size.rows)]
    this.#tmux('-f', '/dev/null', 'new-session', '-d', ...place, script)
  }

  /** Returns the screen lines without trailing spaces. */
  screen(): readonly string[] {
    return this.#tmux('capture-pane', '-p')
      .replace(/\n$/, '')
      .split('\n')
      .map(line => line.trimEnd())
  }

  /** Returns the screen lines with their SGR sequences. */
  colouredScreen(): readonly string[] {
    return this.#tmux('capture-pane', '-e', '-p').replace(/\n$/, '').split('\n')
  }

  /** `1` if the cursor is visible. */
  get cursor(): string {
    return this.#tmux('display-message', '-p', '#{cursor_flag}').trim()
  }

  /** Process id of the shell that runs the program. */
  get pid(): number {
    return Number(this.#tmux('display-message', '-p', '#{pane_pid}'))
  }

  keys(...keys: readonly string[]): void {
    this.#tmux('send-keys', ...keys)
  }

  resize(columns: number, rows: number): void {
    this.#tmux('resize-window', '-x', String(columns), '-y', String(rows))
  }

  close(): void {
    spawnSync('tmux', ['-L', this.#socket, 'kill-server'])
  }

  #tmux(...args: readonly string[]): string {
    // tmux runs the script with the user's shell, which may be fish or nologin.
    const env = { ...process.env, SHELL: '/bin/sh' }
    return execFileSync('tmux', ['-L', this.#socket, ...args], { encoding: 'utf8', env })
  }
}
