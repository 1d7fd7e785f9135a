/* The live page. All text from the cluster goes through text nodes, never through markup. */
const at = id => document.getElementById(id)

/** Characters that control the display are shown by their number. */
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

/** `active+clean` may break after the plus. */
const breakable = state => state.split('+').flatMap((word, i) => (i === 0 ? [word] : ['+', make('wbr'), word]))

const severity = { HEALTH_OK: 'good', HEALTH_WARN: 'warn', HEALTH_ERR: 'bad' }
const words = { HEALTH_OK: 'Healthy', HEALTH_WARN: 'Warning', HEALTH_ERR: 'Error' }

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
/** How much clients have read and written in the last minutes. */
function trendLine({ at, client }) {
  if (trend.at(-1)?.at !== at) trend.push({ at, rate: client.readBytes + client.writeBytes })
  if (trend.length > 120) trend.shift()
  const most = Math.max(1, ...trend.map(({ rate }) => rate))
  const space = 'http://www.w3.org/2000/svg'
  const picture = document.createElementNS(space, 'svg')
  picture.setAttribute('class', 'trend')
  picture.setAttribute('viewBox', '0 0 119 30')
  picture.setAttribute('preserveAspectRatio', 'none')
  picture.setAttribute('aria-hidden', 'true')
  const line = document.createElementNS(space, 'polyline')
  const points = trend.map(({ rate }, i) => `${119 - trend.length + 1 + i},${(29 - (rate / most) * 28).toFixed(1)}`)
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
  const each = monitors.map(({ name, state, inQuorum, roundTrip, unreachable }) => {
    const time = roundTrip === undefined ? '' : `, ${roundTrip.toFixed(1)} ms`
    const what = unreachable ? 'does not answer' : (state ?? (inQuorum ? 'in quorum' : 'not asked yet'))
    return make('p', '', make('b', 'text', name), ' ', make('span', inQuorum ? 'good' : 'bad', what), time)
  })
  return card('Monitors', `${inside.length} of ${monitors.length} in quorum`, classes, ...each)
}

function mgrCard({ mgr }) {
  if (!mgr) return card('Manager', 'not known yet', 'dim')
  const standbys = mgr.standbys.length === 0 ? 'no standby' : `standby: ${mgr.standbys.join(', ')}`
  if (mgr.active === '') return card('Manager', 'none', 'bad')
  return card('Manager', mgr.active, 'text', make('p', 'dim', mgr.available ? 'active' : 'starting', '; ', standbys))
}

function osdCard({ osds }) {
  if (!osds) return card('OSDs', 'not known yet', 'dim')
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
  if (!usage) return usageError ? [card('Data', 'refused', 'warn', make('p', 'text', usageError))] : []
  if (!isUsageCurrent) return [card('Data', 'out of date', 'warn', make('p', 'dim', 'No current usage is reported.'))]
  const share = usage.total > 0 ? usage.used / usage.total : 0
  const level = share >= 0.85 ? 'bad' : share >= 0.7 ? 'warn' : 'good'
  const clean = ([state]) => /^active\+clean(\+scrubbing)?(\+deep)?$/.test(state)
  const broken = ([state]) => /down|incomplete|inconsistent|stale|unknown|unfound|toofull/.test(state)
  const kind = state => (clean(state) ? 'good' : broken(state) ? 'bad' : 'warn')
  const well = usage.states.filter(clean).reduce((sum, [, number]) => sum + number, 0)
  const { recovery, client } = usage
  const wrong = [
    [recovery.degraded, 'degraded', 'warn'],
    [recovery.misplaced, 'misplaced', 'warn'],
    [recovery.unfound, 'unfound', 'bad']
  ].filter(([number]) => number > 0)
  return [
    card(
      'Space',
      `${percent(share)} used`,
      level === 'good' ? '' : level,
      bar([[share, level]]),
      make('p', 'dim', `${bytes(usage.avail)} of ${bytes(usage.total)} free; ${count(usage.objects)} objects`)
    ),
    card(
      'Placement groups',
      usage.pgs === 0 ? 'none' : `${well} of ${usage.pgs} clean`,
      well === usage.pgs ? 'good' : 'warn',
      bar(usage.states.map(state => [state[1] / Math.max(1, usage.pgs), kind(state)])),
      ...usage.states.slice(0, 4).map(([state, number]) => make('p', 'dim text', `${number} `, ...breakable(state))),
      ...wrong.map(([number, what, classes]) => make('p', classes, `${count(number)} copies ${what}`))
    ),
    card(
      'Clients',
      `${bytes(client.readBytes + client.writeBytes)}/s`,
      '',
      trendLine(usage),
      make('p', 'dim', `${count(client.reads)} reads/s, ${count(client.writes)} writes/s`)
    )
  ]
}

const open = new Set()
function showHealth({ health }) {
  const status = at('status')
  status.textContent = health ? (words[health.status] ?? clean(health.status)) : '…'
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
  const head = ['Pool', 'PGs', 'Stored', 'Objects', 'Used', 'Free', 'Read/s', 'Written/s']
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

/** Whether anything inside is down. */
const isHurt = node => ('id' in node ? !node.up : node.children.some(isHurt))

function nodeOf(node) {
  if ('id' in node) {
    const state = `${node.up ? 'up' : 'down'} ${node.weight > 0 ? 'in' : 'out'}`
    const element = make('span', `osd ${state}`, node.id)
    element.title = `${clean(node.name)}: ${state}`
    return element
  }
  const inside = node.children.every(child => 'id' in child) ? 'inside osds' : 'inside'
  const title = make('span', 'text', make('b', '', node.name), make('span', 'dim', ` ${node.type}`))
  return make('div', isHurt(node) ? 'bucket bad' : 'bucket', title, make('div', inside, ...node.children.map(nodeOf)))
}

function showTree(tree) {
  at('osds').hidden = !tree || tree.roots.length === 0
  at('tree').replaceChildren(...(tree?.roots ?? []).map(nodeOf))
}

/** Dims the page and withdraws the health status, also from the title of the tab. */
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
  document.title = `${words[model.health?.status] ?? 'Ceph'} · ${clean(fsid).slice(0, 8)}`
  showHealth(model)
  at('cards').replaceChildren(monitorCard(model), osdCard(model), mgrCard(model), ...usageCards(model))
  showPools(model)
  showLog(model)
  if (session.state !== 'have_session') showStale(`No monitor answers${session.cause ? `: ${session.cause}` : ''}`)
  else if (stale !== null) showStale(`Not current: ${stale}`)
  else {
    document.body.classList.remove('stale')
    at('session').textContent = `live from mon.${clean(session.monitor)}`
  }
}

/** A current model changes at least every 12 s, so a longer silence means that the server or the connection hangs. */
const SILENCE_MS = 15_000
const RETRY_MS = 5000
const NO_SERVER = 'The server does not answer. Trying again.'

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
  updates.addEventListener('tree', ({ data }) => showTree(JSON.parse(data)))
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
