import { readFileSync } from 'node:fs'
import { encode, fromHex, toHex } from '@cephwire/codec'
import { decodeFront, messageCodecs } from '@cephwire/messages'
import { expect } from 'chai'
import type { MessageCodec } from '@cephwire/messages'

interface Line {
  readonly codec: MessageCodec<unknown>
  readonly version: number
  readonly compatVersion: number
  readonly front: Uint8Array
}

function read(release: string): Line[] {
  const text = readFileSync(new URL(`vectors/monitor-${release}.hex`, import.meta.url), 'utf8')
  const lines = text.split('\n').filter(line => line !== '' && !line.startsWith('#'))
  return lines.map(line => {
    const [name, version, compatVersion, hex = ''] = line.split(' ')
    const codec = messageCodecs.find(codec => codec.name === name) as MessageCodec<unknown> | undefined
    if (codec === undefined) throw new Error(`No codec ${String(name)}`)
    return { codec, version: Number(version), compatVersion: Number(compatVersion), front: fromHex(hex) }
  })
}

for (const release of ['16.2.15', '18.2.7', '20.2.4']) {
  describe(`Messages captured from a Ceph ${release} monitor`, () => {
    const lines = read(release)
    for (const [i, line] of lines.entries()) {
      it(`a captured ${line.codec.name} (vector ${i + 1}) re-encodes to the same bytes`, () => {
        const value = decodeFront(line.codec, line)
        expect(toHex(encode(line.codec, value))).to.equal(toHex(line.front))
      })
    }

    it('messages captured from real monitors have the same header versions as the codecs', () => {
      for (const { codec, version, compatVersion } of lines) {
        expect({ version, compatVersion }, codec.name).to.deep.equal({
          version: codec.headVersion,
          compatVersion: codec.compatVersion
        })
      }
    })

    it('replies captured from real monitors decode to the expected values', () => {
      const values = (name: string): unknown[] =>
        lines.filter(({ codec }) => codec.name === name).map(line => decodeFront(line.codec, line))
      expect(values('MMonGetVersionReply')).to.have.nested.property('[0].handle', 7n)
      expect(values('MMonCommandAck')).to.have.nested.property('[1].rs', 'command not known')
      expect(values('MPoolOpReply')).to.have.nested.property('[0].replyCode', -22)
      expect(values('MAuthReply')).to.deep.include.members([
        {
          protocol: 1,
          result: 0,
          globalId: (values('MAuthReply') as [{ globalId: bigint }])[0].globalId,
          resultBl: new Uint8Array(0),
          resultMsg: ''
        }
      ])
    })
  })
}
