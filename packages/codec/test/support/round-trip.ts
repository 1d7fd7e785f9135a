import * as codec from '@cephwire/codec'
import { roundTripChecks } from '@cephwire/testing/encoding'

export const { acceptedTruncations, checkRoundTrip } = roundTripChecks(codec)
