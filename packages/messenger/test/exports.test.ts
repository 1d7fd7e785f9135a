import { expect } from 'chai'
import * as messenger from '@cephwire/messenger'
import * as frames from '@cephwire/messenger/frames'
import * as recorded from '@cephwire/messenger/recorded'
import * as testing from '@cephwire/messenger/testing'

describe('@cephwire/messenger', () => {
  it('the main entry point exports exactly the expected names', () => {
    expect(Object.keys(messenger)).to.have.members([
      'AuthRefusedError',
      'BannerError',
      'ConMode',
      'ConModeError',
      'ConnectionClosedError',
      'ConnectionFaultError',
      'FeatureMismatchError',
      'FrameIntegrityError',
      'FrameTooLargeError',
      'MalformedFrameError',
      'MessagePriority',
      'MessengerError',
      'PeerMismatchError',
      'SessionFullError',
      'SessionResetError',
      'Tag',
      'UnexpectedFrameError',
      'conModeName',
      'connect',
      'createSystemClock',
      'createTcpDial',
      'defaultMessengerLimits',
      'dialTcp',
      'formatFrameRecord',
      'openLosslessSession',
      'socketTransport',
      'systemClock',
      'tagName'
    ])
  })

  it('the frames entry point exports exactly the expected names', () => {
    expect(Object.keys(frames)).to.have.members([
      'FrameDecoder',
      'NonceExhaustedError',
      'PREAMBLE_BYTES',
      'authBadMethodCodec',
      'authDoneCodec',
      'authMoreCodec',
      'authRequestCodec',
      'authSignatureCodec',
      'clientIdentCodec',
      'crcOpen',
      'crcSeal',
      'decodeBannerPayload',
      'decodeMessageV2',
      'describeFrame',
      'encodeBanner',
      'encodeMessageV2',
      'encodePreamble',
      'helloCodec',
      'identMissingFeaturesCodec',
      'secureOpen',
      'secureSeal',
      'seqCodec',
      'serverIdentCodec',
      'sessionReconnectCodec',
      'sessionResetCodec'
    ])
  })

  it('the recorded entry point exports only RecordedSession', () => {
    expect(Object.keys(recorded)).to.have.members(['RecordedSession'])
  })

  it('the testing entry point exports exactly the expected names', () => {
    expect(Object.keys(testing)).to.have.members([
      'createFakeClock',
      'createMemoryNetwork',
      'createVirtualClock',
      'formatTranscript',
      'parseTranscript',
      'transportPair'
    ])
  })
})
