/*
  The server's events. A browser opens at most six connections to a server, so its tabs share one event stream: the tab that was
  opened or shown last holds the stream, and relays each event to the other tabs. A new stream begins with the whole state.
*/

/** Idle timeout of the event stream. The model changes at least every 12 s, so a longer gap means a hang. */
const SILENCE_MS = 15_000
const RETRY_MS = 5000

/** Calls `onEvent(name, data)` for each `tree`, `osds` and `state` event, and with `error` when the server is lost. */
export function subscribe(onEvent) {
  const url = `${location.pathname.replace(/\/$/, '')}/events`
  const tabs = new BroadcastChannel(url)
  let source
  /** The highest claim to the stream that this tab has made or seen. The fraction decides between simultaneous claims. */
  let highest = 0
  let timer

  function receive(name, data) {
    clearTimeout(timer)
    // EventSource does not retry after an error status, such as 503.
    const hasGivenUp = source?.readyState === EventSource.CLOSED
    timer = setTimeout(giveUp, hasGivenUp ? RETRY_MS : SILENCE_MS)
    onEvent(name, data)
  }

  function giveUp() {
    claim()
    onEvent('error')
  }

  function close() {
    source?.close()
    source = undefined
  }

  function claim() {
    close()
    highest = Math.max(Date.now(), highest + 1) + Math.random()
    tabs.postMessage({ name: 'claim', data: highest })
    source = new EventSource(url)
    for (const name of ['tree', 'osds', 'state', 'error']) {
      source.addEventListener(name, ({ data }) => {
        tabs.postMessage({ name, data })
        receive(name, data)
      })
    }
    clearTimeout(timer)
    timer = setTimeout(giveUp, SILENCE_MS)
  }

  function release() {
    if (source) tabs.postMessage({ name: 'release' })
    close()
  }

  tabs.addEventListener('message', ({ data: { name, data } }) => {
    if (name === 'release') claim()
    else if (name !== 'claim') receive(name, data)
    else if (data > highest) {
      highest = data
      close()
    }
  })
  addEventListener('pagehide', release)
  document.addEventListener('freeze', release)
  document.addEventListener('visibilitychange', () => document.hidden || claim())
  claim()
}
