/*
  The model: the actions on images, and the images that they must produce.
*/
import type { Feature } from '@cephwire/rbd'

/** A write of a pattern, a write of zeros, or a discard. */
export interface Request {
  readonly type: 'write' | 'writeZeros' | 'discard'
  readonly offset: number
  readonly length: number
  /** Number that selects the pattern of a write. */
  readonly tag: number
}

export interface Layout {
  readonly objectSize: number
  readonly stripe: { readonly unit: number; readonly count: number }
  readonly features: readonly Feature[]
  readonly dataPool?: string
}

type SnapshotAction = 'createSnapshot' | 'removeSnapshot' | 'protectSnapshot' | 'unprotectSnapshot' | 'rollback'
type PlainAction = 'flatten' | 'sparsify' | 'disableMaps' | 'enableMaps' | 'rebuildMaps' | 'close'
/** `abandon` removes whatever an interrupted creation has left, and `purge` removes an image from the trash. */
type RemovalAction = 'remove' | 'abandon' | 'trash' | 'restore' | 'purge'

/** One operation on the image with the spec `image`. `to` is the spec of a new image. */
export type Action = { readonly image: string } & (
  | { readonly type: 'create'; readonly size: number; readonly layout: Layout }
  | {
      readonly type: 'clone'
      readonly snapshot: string
      readonly to: string
      readonly layout: Layout
      readonly format: 1 | 2
    }
  | { readonly type: 'copy' | 'exportImport'; readonly to: string; readonly layout: Layout }
  | { readonly type: 'deepCopy'; readonly to: string; readonly layout: Layout; readonly flatten: boolean }
  | { readonly type: 'rename'; readonly to: string }
  /** The requests do not overlap. */
  | { readonly type: 'write'; readonly requests: readonly Request[]; readonly isConcurrent: boolean }
  | { readonly type: 'resize'; readonly size: number }
  | { readonly type: SnapshotAction; readonly snapshot: string }
  | { readonly type: PlainAction | RemovalAction }
)

/** Actions that one client runs in order. */
export interface Job {
  readonly actions: readonly Action[]
  /** Whether the client uses a long-lived writable handle, or opens the image for each action. */
  readonly keepsOpen: boolean
}

export interface SnapshotModel {
  readonly name: string
  readonly content: Buffer
  readonly isProtected: boolean
}

export interface ImageModel {
  /** Number that identifies the image across renames. A parent has a lower number than its clones. */
  readonly serial: number
  readonly spec: string
  readonly layout: Layout
  readonly head: Buffer
  readonly snapshots: readonly SnapshotModel[]
  readonly isTrashed: boolean
  /** Whether HEAD has a parent. */
  readonly canFlatten: boolean
  /** The parent, for as long as HEAD or a snapshot may still use it. */
  readonly origin?: { readonly serial: number; readonly snapshot: string; readonly format: 1 | 2 } | undefined
}

/** All images, in the order of their creation. */
export type Model = readonly ImageModel[]

/** Returns the bytes that a request leaves in its range. A pattern has no zeros, and reveals misplaced bytes. */
export function bytesOf({ type, length, tag }: Request): Buffer {
  const bytes = Buffer.alloc(length)
  if (type === 'write') for (let i = 0; i < length; i++) bytes[i] = 1 + ((tag + i) % 251)
  return bytes
}

export function afterRequests(content: Buffer, requests: readonly Request[]): Buffer {
  const result = Buffer.from(content)
  for (const request of requests) result.set(bytesOf(request), request.offset)
  return result
}

export const resized = (content: Buffer, size: number): Buffer => Buffer.concat([content], size)

export const imageOf = (model: Model, spec: string): ImageModel => model.find(image => image.spec === spec)!

export const hasFeature = ({ layout }: ImageModel, feature: Feature): boolean => layout.features.includes(feature)

/** Returns the images after an action. */
export function apply(model: Model, action: Action): Model {
  const add = (spec: string, layout: Layout, head: Buffer, more: Partial<ImageModel> = {}): Model => {
    const serial = (model.at(-1)?.serial ?? 0) + 1
    return [...model, { serial, spec, layout, head, snapshots: [], isTrashed: false, canFlatten: false, ...more }]
  }
  if (action.type === 'create') return add(action.image, action.layout, Buffer.alloc(action.size))

  const image = imageOf(model, action.image)
  const { serial, head, snapshots, layout, origin } = image
  const change = (changes: Partial<ImageModel>): Model =>
    model.map(each => (each === image ? { ...image, ...changes } : each))
  const contentAt = (snapshot: string): Buffer => snapshots.find(({ name }) => name === snapshot)!.content
  switch (action.type) {
    case 'clone': {
      const { to, snapshot, format } = action
      return add(to, action.layout, contentAt(snapshot), { canFlatten: true, origin: { serial, snapshot, format } })
    }
    case 'copy':
      return add(action.to, action.layout, head)
    case 'exportImport':
      return add(action.to, action.layout, head, {
        snapshots: snapshots.map(each => ({ ...each, isProtected: false }))
      })
    case 'deepCopy': {
      const parent = action.flatten ? undefined : origin && { ...origin, format: 2 as const }
      return add(action.to, action.layout, head, { snapshots, origin: parent })
    }
    case 'rename':
      return change({ spec: action.to })
    case 'write':
      return change({ head: afterRequests(head, action.requests) })
    case 'resize':
      return change({ head: resized(head, action.size) })
    case 'createSnapshot':
      return change({ snapshots: [...snapshots, { name: action.snapshot, content: head, isProtected: false }] })
    case 'removeSnapshot':
      return change({ snapshots: snapshots.filter(({ name }) => name !== action.snapshot) })
    case 'protectSnapshot':
    case 'unprotectSnapshot': {
      const isProtected = action.type === 'protectSnapshot'
      return change({
        snapshots: snapshots.map(each => (each.name === action.snapshot ? { ...each, isProtected } : each))
      })
    }
    case 'rollback':
      return change({ head: contentAt(action.snapshot) })
    case 'flatten':
      return change({ canFlatten: false, origin: hasFeature(image, 'deep-flatten') ? undefined : origin })
    case 'enableMaps':
      return change({ layout: { ...layout, features: [...layout.features, 'object-map'] } })
    case 'disableMaps':
      return change({ layout: { ...layout, features: layout.features.filter(feature => feature !== 'object-map') } })
    case 'trash':
    case 'restore':
      return change({ isTrashed: action.type === 'trash' })
    case 'remove':
    case 'abandon':
    case 'purge':
      return model.filter(each => each !== image)
    case 'sparsify':
    case 'rebuildMaps':
    case 'close':
      return model
  }
}
