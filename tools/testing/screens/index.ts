/** A real browser and a real terminal, for tests and for the pictures of README.md. */
export { Browser } from './browser.js'
export { terminalSvg } from './terminal-svg.js'
export { Tmux } from './tmux.js'
