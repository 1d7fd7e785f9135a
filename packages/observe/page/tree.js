/* The OSD tree: trouble first, and the healthy parts of a large tree folded. */
import { Component, h } from 'preact'
import { section } from './lists.js'
import { clean, fullnessLevel, text } from './text.js'

/** Number of OSDs above which the healthy parts of the tree are folded. */
const MAX_UNFOLDED_OSDS = 200

const isOsd = node => 'id' in node
const osdsIn = nodes => nodes.flatMap(node => (isOsd(node) ? [node] : osdsIn(node.children)))

function tally(nodes) {
  const osds = osdsIn(nodes)
  return {
    total: osds.length,
    down: osds.filter(osd => !osd.up).length,
    troubled: osds.filter(osd => !osd.up || osd.weight === 0 || osd.fullness).length
  }
}

/** Returns what the page needs of a tree: its roots, whether it is large, and whether OSDs are down. */
export function treeOf(roots) {
  const { total, down } = tally(roots)
  return { roots, isLarge: total > MAX_UNFOLDED_OSDS, hasDown: down > 0 }
}

/** Returns a tree in which some OSDs are replaced. */
export function withOsds({ roots }, osds) {
  const changed = new Map(osds.map(osd => [osd.id, osd]))
  const update = node =>
    isOsd(node) ? (changed.get(node.id) ?? node) : { ...node, children: node.children.map(update) }
  return treeOf(roots.map(update))
}

function osdOf({ id, name, up, weight, fullness }) {
  const state = [up ? 'up' : 'down', weight > 0 ? 'in' : 'out']
  const title = `${clean(name)}: ${state.join('/')}${fullness ? `, ${fullness}` : ''}`
  return h(
    'span',
    { key: id, class: `osd ${state.join(' ')} ${fullnessLevel(fullness)}`, title },
    fullness ? `osd.${id} ${fullness}` : id
  )
}

/** Whether each part of the tree that the user has clicked is unfolded. */
const unfolded = new Map()

/** A box that can be folded. Its content is built only while it is unfolded. */
class Fold extends Component {
  render({ name, isOpen, classes = '', title, content }) {
    const open = unfolded.get(name) ?? isOpen
    const onClick = event => {
      event.preventDefault()
      unfolded.set(name, !open)
      this.forceUpdate()
    }
    return h('details', { class: `bucket ${classes}`, open }, h('summary', { onClick }, title), open && content())
  }
}

function bucketOf({ bucket: { name, type, children }, total, down, troubled }, isLarge) {
  const title = [h('b', null, text(name)), ' ', text(type, 'dim')]
  if (isLarge && down > 0) title.push(h('span', { class: 'bad' }, ` ${down} of ${total} down`))
  else if (isLarge) title.push(h('span', { class: 'dim' }, ` ${total} up`))
  const key = `bucket ${name}`
  const content = () => nodesOf(name, children, isLarge)
  return h(Fold, { key, name: key, isOpen: !isLarge || troubled > 0, classes: down > 0 ? 'bad' : '', title, content })
}

/** Returns the children of a bucket, trouble first. In a large tree, one box stands for the healthy buckets beside it. */
function nodesOf(parent, nodes, isLarge) {
  const buckets = nodes.filter(node => !isOsd(node)).map(bucket => ({ bucket, ...tally([bucket]) }))
  const troubled = buckets.filter(({ troubled }) => troubled > 0).sort((a, b) => b.down - a.down)
  const healthy = buckets.filter(({ troubled }) => troubled === 0)
  const boxes = some => some.map(each => bucketOf(each, isLarge))
  const name = `healthy ${parent}`
  const content = () => h('div', { class: 'inside' }, boxes(healthy))
  const rest =
    isLarge && troubled.length > 0 && healthy.length > 1
      ? [h(Fold, { key: name, name, isOpen: false, title: `${healthy.length} more, all up`, content })]
      : boxes(healthy)
  return h('div', { class: buckets.length === 0 ? 'inside osds' : 'inside' }, [
    ...boxes(troubled),
    ...rest,
    ...nodes.filter(isOsd).map(osdOf)
  ])
}

/** The boxes of the tree. Most updates leave the tree as it is. */
class Boxes extends Component {
  shouldComponentUpdate({ tree }) {
    return tree !== this.props.tree
  }

  render({ tree: { roots, isLarge } }) {
    return h('div', { id: 'tree', class: isLarge ? 'large' : '' }, nodesOf('', roots, isLarge))
  }
}

const legend = () =>
  h(
    'p',
    { class: 'legend' },
    ['up in', 'up out', 'down in', 'down out'].map(state =>
      h('span', null, h('span', { class: `osd ${state}` }), ` ${state.replace(' ', '/')}`)
    )
  )

export const osdTree = (tree, isOld) =>
  tree.roots.length > 0 && section({ id: 'osds', title: 'OSD tree', isOld }, legend(), h(Boxes, { tree }))
