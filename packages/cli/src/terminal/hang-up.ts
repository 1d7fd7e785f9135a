/**
 * Ends the process as SIGHUP does without a listener. On Windows, Node emits SIGHUP when the console is closed but
 * cannot send it, so the process exits with the code that a shell would report.
 */
export function exitByHangUp(): void {
  if (process.platform === 'win32') process.exit(128 + 1)
  else process.kill(process.pid, 'SIGHUP')
}
