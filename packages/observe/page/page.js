/* The live page. All text from the cluster goes through text nodes, never through markup. */
const at = id => document.getElementById(id)

/** Escapes control and format characters as `\uXXXX`. */
const clean = text =>
  String(text).replace(/[\p{Cc}\p{Cf}]/gu, c => `\\u${c.codePointAt(0).toString(16).padStart(4, '0')}`)

function make(tag, classes, ...children) {
  const element = document.createElement(tag)
  if (classes) element.className = classes
  element.append(...children.map(child => (child instanceof Node ? child : clean(child))))
  return element
}

const scaled = (value, base, units) => {
  let unit = 0
  for (; value >= base && unit < units.length - 1; unit++) value /= base
  return `${unit === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)}${units[unit]}`
}
const bytes = value => scaled(value, 1024, [' B', ' KiB', ' MiB', ' GiB', ' TiB', ' PiB', ' EiB'])
const count = value => scaled(value, 1000, ['', 'k', 'M', 'G', 'T'])
const percent = share => `${(share * 100).toFixed(1)} %`

/** Splits a PG state so that it can wrap after each `+`. */
const breakable = state => state.split('+').flatMap((word, i) => (i === 0 ? [word] : ['+', make('wbr'), word]))

const severity = { HEALTH_OK: 'good', HEALTH_WARN: 'warn', HEALTH_ERR: 'bad' }

function bar(parts) {
  const element = make('div', 'bar')
  for (const [share, classes] of parts) {
    const part = make('i', classes)
    part.style.flex = `0 0 ${(share * 100).toFixed(2)}%`
    element.append(part)
  }
  return element
}

function card(title, big, classes, ...more) {
  return make('div', 'card', make('h2', '', title), make('p', `big ${classes}`, big), ...more)
}

const trend = []
/** Draws a sparkline of the client throughput over the last minutes. */
function trendLine({ at, client }) {
  if (trend.at(-1)?.at !== at) trend.push({ at, rate: client.readBytes + client.writeBytes })
  if (trend.length > 120) trend.shift()
  const maxRate = Math.max(1, ...trend.map(({ rate }) => rate))
  const space = 'http://www.w3.org/2000/svg'
  const picture = document.createElementNS(space, 'svg')
  picture.setAttribute('class', 'trend')
  picture.setAttribute('viewBox', '0 0 119 30')
  picture.setAttribute('preserveAspectRatio', 'none')
  picture.setAttribute('aria-hidden', 'true')
  const line = document.createElementNS(space, 'polyline')
  const points = trend.map(({ rate }, i) => `${119 - trend.length + 1 + i},${(29 - (rate / maxRate) * 28).toFixed(1)}`)
  line.setAttribute('points', points.join(' '))
  line.setAttribute('fill', 'none')
  line.setAttribute('stroke', 'currentColor')
  line.setAttribute('vector-effect', 'non-scaling-stroke')
  picture.append(line)
  return picture
}

function monitorCard({ monitors }) {
  const inside = monitors.filter(({ inQuorum }) => inQuorum)
  const classes = inside.length === monitors.length ? 'good' : inside.length === 0 ? 'bad' : 'warn'
  const each = monitors.map(({ name, state, inQuorum, replyTime, unreachable }) => {
    const time = replyTime === undefined ? '' : `, ${replyTime.toFixed(1)} ms`
    const what = unreachable ? 'unreachable' : (state ?? (inQuorum ? 'in quorum' : 'not pinged yet'))
    return make('p', '', make('b', 'text', name), ' ', make('span', inQuorum ? 'good' : 'bad', what), time)
  })
  return card('Monitors', `${inside.length} of ${monitors.length} in quorum`, classes, ...each)
}

function mgrCard({ mgr }) {
  if (!mgr) return card('Manager', 'waiting for data', 'dim')
  const standbys =
    mgr.standbys.length === 0 ? 'no standbys' : `standbys: ${mgr.standbys.map(name => `mgr.${name}`).join(', ')}`
  if (mgr.active === '') return card('Manager', 'no active mgr', 'bad')
  return card(
    'Manager',
    `mgr.${mgr.active}`,
    'text',
    make('p', 'dim', mgr.available ? 'active' : 'starting', '; ', standbys)
  )
}

function osdCard({ osds }) {
  if (!osds) return card('OSDs', 'waiting for data', 'dim')
  const classes = osds.up < osds.total ? 'bad' : osds.in < osds.total ? 'warn' : 'good'
  const flags = osds.flags.length === 0 ? [] : [make('p', 'warn', `flags: ${osds.flags.join(', ')}`)]
  const down = osds.down.slice(0, 4).map(({ host, osds: ids }) => {
    const some = `${ids
      .slice(0, 8)
      .map(id => `osd.${id}`)
      .join(', ')}${ids.length > 8 ? ', …' : ''}`
    return make('p', 'bad text', `${some} down${host === '' ? '' : ` on ${host}`}`)
  })
  return card('OSDs', `${osds.up} of ${osds.total} up`, classes, make('p', 'dim', `${osds.in} in`), ...flags, ...down)
}

function usageCards({ usage, usageError, isUsageCurrent }) {
  if (!usage) return usageError ? [card('Usage', 'unavailable', 'warn', make('p', 'text', usageError))] : []
  if (!isUsageCurrent)
    return [card('Usage', 'stale', 'warn', make('p', 'dim', 'No current statistics from the manager.'))]
  const share = usage.total > 0 ? usage.used / usage.total : 0
  const level = share >= 0.85 ? 'bad' : share >= 0.7 ? 'warn' : 'good'
  const clean = ([state]) => /^active\+clean(\+scrubbing)?(\+deep)?$/.test(state)
  const broken = ([state]) => /down|incomplete|inconsistent|stale|unknown|unfound|toofull/.test(state)
  const kind = state => (clean(state) ? 'good' : broken(state) ? 'bad' : 'warn')
  const cleanPgs = usage.states.filter(clean).reduce((sum, [, number]) => sum + number, 0)
  const { recovery, client } = usage
  const unhealthy = [
    [recovery.degraded, 'degraded', 'warn'],
    [recovery.misplaced, 'misplaced', 'warn'],
    [recovery.unfound, 'unfound', 'bad']
  ].filter(([number]) => number > 0)
  return [
    card(
      'Capacity',
      `${percent(share)} used`,
      level === 'good' ? '' : level,
      bar([[share, level]]),
      make('p', 'dim', `${bytes(usage.avail)} of ${bytes(usage.total)} avail; ${count(usage.objects)} objects`)
    ),
    card(
      'Placement groups',
      usage.pgs === 0 ? 'none' : `${cleanPgs} of ${usage.pgs} active+clean`,
      cleanPgs === usage.pgs ? 'good' : 'warn',
      bar(usage.states.map(state => [state[1] / Math.max(1, usage.pgs), kind(state)])),
      ...usage.states.slice(0, 4).map(([state, number]) => make('p', 'dim text', `${number} `, ...breakable(state))),
      ...unhealthy.map(([number, what, classes]) => make('p', classes, `${count(number)} objects ${what}`))
    ),
    card(
      'Client I/O',
      `${bytes(client.readBytes + client.writeBytes)}/s`,
      '',
      trendLine(usage),
      make('p', 'dim', `${count(client.reads)} op/s rd, ${count(client.writes)} op/s wr`)
    )
  ]
}

const open = new Set()
function showHealth({ health }) {
  const status = at('status')
  status.textContent = health ? clean(health.status) : '…'
  status.className = `badge ${(health && severity[health.status]) ?? ''}`
  const checks = health?.checks ?? []
  at('health').hidden = checks.length === 0
  at('health').replaceChildren(
    ...checks.map(({ code, severity: level, message, detail, muted }) => {
      const text = [
        make('b', severity[level] ?? 'warn', code),
        ' ',
        make('span', 'text', message),
        muted ? ' (muted)' : ''
      ]
      if (detail.length === 0) return make('p', 'check', ...text)
      const lines = detail.slice(0, 200).map(line => make('li', 'text', line))
      const element = make('details', '', make('summary', '', ...text), make('ul', '', ...lines))
      element.open = open.has(code)
      element.addEventListener('toggle', () => (element.open ? open.add(code) : open.delete(code)))
      return element
    })
  )
}

function showPools({ usage, isUsageCurrent }) {
  const pools = isUsageCurrent ? usage.pools : []
  at('pools').hidden = pools.length === 0
  const head = ['Pool', 'PGs', 'Stored', 'Objects', '% used', 'Max avail', 'Read/s', 'Write/s']
  const rows = pools.map(({ name, pgs, stored, objects, usedRatio, avail, io }) => {
    const cells = [
      make('span', 'text', name),
      pgs ?? '-',
      bytes(stored),
      count(objects),
      percent(usedRatio),
      bytes(avail),
      io ? bytes(io.readBytes) : '-',
      io ? bytes(io.writeBytes) : '-'
    ]
    return make('tr', '', ...cells.map(cell => make('td', '', cell)))
  })
  at('pools')
    .querySelector('table')
    .replaceChildren(make('tr', '', ...head.map(title => make('th', '', title))), ...rows)
}

function showLog({ log }) {
  at('log').hidden = log.length === 0
  const style = { '[WRN]': 'warn', '[ERR]': 'bad' }
  const lines = log.slice(-100).reverse()
  at('log')
    .querySelector('ol')
    .replaceChildren(
      ...lines.map(({ at, who, priority, message }) => {
        const time = new Date(at).toLocaleTimeString()
        return make('li', 'text', make('span', 'dim', `${time} ${who} `), make('span', style[priority] ?? '', message))
      })
    )
}

/** Number of OSDs above which the healthy parts of the tree are folded. */
const MAX_UNFOLDED_OSDS = 200

let roots = []
/** Whether each part of the tree that the user has clicked is unfolded. */
const unfolded = new Map()

const isOsd = node => 'id' in node
const osdsIn = nodes => nodes.flatMap(node => (isOsd(node) ? [node] : osdsIn(node.children)))

function tally(nodes) {
  const osds = osdsIn(nodes)
  return {
    total: osds.length,
    down: osds.filter(osd => !osd.up).length,
    out: osds.filter(osd => osd.weight === 0).length
  }
}

function osdOf(osd) {
  const state = `${osd.up ? 'up' : 'down'} ${osd.weight > 0 ? 'in' : 'out'}`
  const element = make('span', `osd ${state}`, osd.id)
  element.title = `${clean(osd.name)}: ${state.replace(' ', '/')}`
  return element
}

/** Returns a box that can be folded. Its content is built only while it is unfolded. */
function fold(key, isOpen, title, content) {
  const summary = make('summary', 'text', ...title)
  const element = make('details', 'bucket', summary)
  element.open = unfolded.get(key) ?? isOpen
  if (element.open) element.append(content())
  summary.addEventListener('click', () => {
    unfolded.set(key, !element.open)
    if (element.lastChild === summary) element.append(content())
  })
  return element
}

function bucketOf({ bucket: { name, type, children }, total, down, out }, isLarge) {
  const title = [make('b', '', name), make('span', 'dim', ` ${type}`)]
  if (isLarge && down > 0) title.push(make('span', 'bad', ` ${down} of ${total} down`))
  else if (isLarge) title.push(make('span', 'dim', ` ${total} up`))
  const element = fold(`bucket ${name}`, !isLarge || down + out > 0, title, () => nodesOf(name, children, isLarge))
  element.classList.toggle('bad', down > 0)
  return element
}

/** Returns the children of a bucket, trouble first. In a large tree, one box stands for the healthy buckets beside it. */
function nodesOf(parent, nodes, isLarge) {
  const buckets = nodes.filter(node => !isOsd(node)).map(bucket => ({ bucket, ...tally([bucket]) }))
  const troubled = buckets.filter(({ down, out }) => down + out > 0).sort((a, b) => b.down - a.down)
  const healthy = buckets.filter(({ down, out }) => down + out === 0)
  const boxes = some => some.map(each => bucketOf(each, isLarge))
  const rest =
    isLarge && troubled.length > 0 && healthy.length > 1
      ? [
          fold(`healthy ${parent}`, false, [`${healthy.length} more, all up`], () =>
            make('div', 'inside', ...boxes(healthy))
          )
        ]
      : boxes(healthy)
  return make(
    'div',
    buckets.length === 0 ? 'inside osds' : 'inside',
    ...boxes(troubled),
    ...rest,
    ...nodes.filter(isOsd).map(osdOf)
  )
}

function showTree(nodes) {
  roots = nodes
  const { total, down } = tally(roots)
  const isLarge = total > MAX_UNFOLDED_OSDS
  at('osds').hidden = roots.length === 0
  at('tree').classList.toggle('large', isLarge)
  at('tree').replaceChildren(nodesOf('', roots, isLarge))
  if (isLarge && down > 0) at('osds').after(at('cards'))
  else at('osds').before(at('cards'))
}

function showChangedOsds(osds) {
  const changed = new Map(osds.map(osd => [osd.id, osd]))
  for (const osd of osdsIn(roots)) Object.assign(osd, changed.get(osd.id))
  showTree(roots)
}

/** Dims the page and replaces the health status with `Unknown`, also in the tab title. */
function showStale(reason) {
  document.body.classList.add('stale')
  at('session').textContent = clean(reason)
  at('status').textContent = 'Unknown'
  at('status').className = 'badge'
  document.title = document.title.replace(/^\S+(?= ·)/, 'Unknown')
}

function showState(model) {
  const { session, fsid, release, stale } = model
  at('name').replaceChildren(make('span', 'text', `Ceph ${release}`), ' ', make('small', 'dim text', fsid))
  document.title = `${model.health ? clean(model.health.status) : 'Ceph'} · ${clean(fsid).slice(0, 8)}`
  showHealth(model)
  at('cards').replaceChildren(monitorCard(model), osdCard(model), mgrCard(model), ...usageCards(model))
  showPools(model)
  showLog(model)
  if (session.state !== 'have_session') showStale(`No monitor session${session.cause ? `: ${session.cause}` : ''}`)
  else if (stale !== null) showStale(`Stale: ${stale}`)
  else {
    document.body.classList.remove('stale')
    at('session').textContent = `live from mon.${clean(session.monitor)}`
  }
}

/** Idle timeout of the event stream. A live model changes at least every 12 s, so a longer gap means a hang. */
const SILENCE_MS = 15_000
const RETRY_MS = 5000
const NO_SERVER = 'Lost the connection to the server. Retrying.'

function subscribe() {
  const updates = new EventSource(`${location.pathname.replace(/\/$/, '')}/events`)
  let timer
  const resubscribeAfter = delay => {
    clearTimeout(timer)
    timer = setTimeout(() => {
      updates.close()
      if (!document.body.classList.contains('stale')) showStale(NO_SERVER)
      subscribe()
    }, delay)
  }
  resubscribeAfter(SILENCE_MS)
  updates.addEventListener('tree', ({ data }) => showTree(JSON.parse(data)?.roots ?? []))
  updates.addEventListener('osds', ({ data }) => showChangedOsds(JSON.parse(data)))
  updates.addEventListener('state', ({ data }) => {
    resubscribeAfter(SILENCE_MS)
    showState(JSON.parse(data))
  })
  updates.addEventListener('error', () => {
    showStale(NO_SERVER)
    // EventSource does not retry after an error status, such as 503.
    if (updates.readyState === EventSource.CLOSED) resubscribeAfter(RETRY_MS)
  })
}

subscribe()
