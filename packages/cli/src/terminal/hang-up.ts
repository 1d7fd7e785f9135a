/** Ends the process as SIGHUP does without a listener. Windows reports a closed console so, but cannot send the signal. */
export function exitByHangUp(): void {
  if (process.platform === 'win32') process.exit(128 + 1)
  else process.kill(process.pid, 'SIGHUP')
}
