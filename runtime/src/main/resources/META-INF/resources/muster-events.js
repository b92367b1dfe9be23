// Keeps a stream of server-sent events open. An EventSource reconnects after a broken connection, but closes for good
// after an error status, such as a proxy's 502. This module then opens a new one, which continues after the last event.

const MIN_BACKOFF_MILLIS = 1000;
const MAX_BACKOFF_MILLIS = 30000;

// A 404 is temporary while a deployment adds the route.
const isPermanent = (status) => status === 204 || (status >= 400 && status < 500 && ![404, 408, 429].includes(status));

/**
 * Listens to a stream, and returns a function that stops listening.
 *
 *   const stop = listen("/orders/17/status", { message: (status) => show(status) });
 *
 * All handlers are optional:
 *   message, started, gap, failed  get the parsed JSON of each such event
 *   disconnected                   is called whenever the connection is lost or an attempt to connect fails
 *   connected                      is called whenever a response starts
 *   refused                        gets a status such as 403, after which no further attempt is made
 *
 * The options are those of EventSource, such as { withCredentials: true }.
 */
export function listen(url, handlers, options = {}) {
  const address = new URL(url, document.baseURI);
  const lifetime = new AbortController();
  let backoffMillis = MIN_BACKOFF_MILLIS;
  let source, retry, probe;

  function connect() {
    disconnect();
    source = new EventSource(address, options);
    for (const name of ["message", "started", "gap", "failed"]) {
      source.addEventListener(name, (event) => {
        if (event.lastEventId) {
          address.searchParams.set("lastEventId", event.lastEventId); // A new EventSource cannot set Last-Event-ID.
        }
        handlers[name]?.(JSON.parse(event.data));
      });
    }
    source.onopen = () => {
      backoffMillis = MIN_BACKOFF_MILLIS;
      handlers.connected?.();
    };
    source.onerror = () => {
      if (source.readyState === EventSource.CLOSED) {
        retry = setTimeout(connect, backoffMillis * (0.5 + Math.random() / 2));
        backoffMillis = Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS);
        stopIfRefused();
      }
      handlers.disconnected?.();
    };
  }

  // An EventSource does not expose the status that closed it, so this repeats the request.
  async function stopIfRefused() {
    const request = (probe = new AbortController());
    const response = await fetch(address, {
      headers: { Accept: "text/event-stream" },
      credentials: options.withCredentials ? "include" : "same-origin",
      cache: "no-store",
      signal: request.signal,
    }).catch(() => null);
    request.abort();
    if (response && isPermanent(response.status)) {
      stop();
      handlers.refused?.(response.status);
    }
  }

  function disconnect() {
    clearTimeout(retry);
    probe?.abort();
    source?.close();
  }

  function stop() {
    lifetime.abort();
    disconnect();
  }

  const { signal } = lifetime;
  addEventListener("pagehide", disconnect, { signal });
  addEventListener("pageshow", (event) => event.persisted && connect(), { signal });
  addEventListener("online", connect, { signal }); // The old connection may be dead without having reported it.
  connect();
  return stop;
}
