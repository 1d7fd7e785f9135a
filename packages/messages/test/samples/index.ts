import { authSamples } from './auth.js'
import { mapSamples } from './map.js'
import { mgrSamples } from './mgr.js'
import { miscSamples } from './misc.js'
import { monSamples } from './mon.js'
import { osdSamples } from './osd.js'

/** One sample of each supported message type. */
export const samples = [...monSamples, ...authSamples, ...mapSamples, ...mgrSamples, ...miscSamples, ...osdSamples]
