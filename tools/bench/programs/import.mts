/** Imports the client and exits, to measure load time. */
import { connect } from '@cephwire/mon-client'

if (typeof connect !== 'function') process.exitCode = 1
