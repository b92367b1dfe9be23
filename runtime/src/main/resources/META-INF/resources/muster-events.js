// Connects a page to a cluster. `listen` keeps a stream of server-sent events open, and `call` sends a request that
// takes effect once. The streams share one WebSocket if the server offers it, and use HTTP otherwise.

const MIN_BACKOFF_MILLIS = 1000;
const MAX_BACKOFF_MILLIS = 30000;
const MAX_STREAM_SILENCE_MILLIS = 45000; // Three keep-alive comments.
const MAX_SOCKET_SILENCE_MILLIS = 25000; // Two heartbeats, and some more.
const MAX_HANDSHAKE_MILLIS = 8000;
const MAX_ATTEMPT_MILLIS = 35000;
const MAX_MESSAGE_BYTES = 16384;
const SOCKET_PAUSE_MILLIS = 60000;
const MAX_CLOCK_ERROR_MILLIS = 500;
const MAX_CLOCK_AGE_MILLIS = 300000;
const MAX_OFFERS = 4;
const MAX_KEYED_URLS = 1000;
const EVENT_STREAM = "text/event-stream";
const USE_HTTP = 421;

// A 404 is temporary while a deployment adds the route.
const isPermanent = (status) => status === 204 || (status >= 400 && status < 500 && ![404, 408, 429].includes(status));
const withJitter = (millis) => millis * (0.5 + Math.random() / 2);
const pause = (millis) => new Promise((resolve) => setTimeout(resolve, withJitter(millis)));
const encoder = new TextEncoder();
const streams = new EventTarget();
const refusedStreams = new Set();
const clocksByOrigin = new Map();
const keyedUrls = new Set();
const tabs = globalThis.BroadcastChannel && new BroadcastChannel("muster-reconnect");

/**
 * Listens to a stream, and returns a function that stops listening.
 *
 *   const stop = listen("/orders/17/status", { message: (status) => show(status) });
 *
 * All handlers are optional:
 *   message, started, gap, failed  get the parsed JSON of each such event
 *   members                        gets the whole list of a room after each message of diffsOf, joiningWithDiffs or joining
 *   disconnected                   is called whenever the connection is lost or an attempt to connect fails
 *   connected                      is called whenever a response starts
 *   refused                        gets a status such as 403, after which no further attempt is made until `reconnect`
 *
 * Options: withCredentials sends cookies to another origin, and socket: false keeps the stream on HTTP.
 */
export function listen(url, handlers, options = {}) {
  const address = new URL(url, document.baseURI);
  const lifetime = new AbortController();
  const members = new Map();
  let backoffMillis = MIN_BACKOFF_MILLIS;
  let isRefused = false;
  let refusalStatus = null;
  let position = {};
  let attempt, timer;
  const self = { href: address.href, stop };
  // A page that listens again after a sign-in does not expect its refused stream to return.
  const replaced = [...refusedStreams].filter((earlier) => earlier.href === self.href);

  function notify(name, getArgument = () => {}) {
    try {
      handlers[name]?.(getArgument());
    } catch (error) {
      reportError(error);
    }
  }

  async function connect(isRenewal) {
    isRefused = false;
    disconnect();
    const current = (attempt = new AbortController());
    const isCurrent = () => attempt === current;
    const expectBytes = () => {
      clearTimeout(timer);
      timer = setTimeout(() => current.abort(), MAX_STREAM_SILENCE_MILLIS);
    };
    let retryMillis = null;
    let isRenewing = false;
    try {
      expectBytes();
      const { response, socket } = await openStream(address, position, options, current.signal);
      if (!isCurrent()) {
        return;
      } else if (isPermanent(response.status)) {
        disconnect();
        isRefused = true;
        refusedStreams.add(self);
        replaced.length = 0;
        if (refusalStatus !== response.status) { // Otherwise a handler that calls `reconnect` would never end.
          refusalStatus = response.status;
          notify("disconnected");
          notify("refused", () => response.status);
        }
        return;
      } else if (response.status === 200 && response.headers.get("Content-Type")?.startsWith(EVENT_STREAM)) {
        if (socket) {
          clearTimeout(timer);
        }
        backoffMillis = MIN_BACKOFF_MILLIS;
        refusalStatus = null;
        refusedStreams.delete(self);
        replaced.splice(0).forEach((earlier) => earlier.stop());
        if (isRenewal !== true) {
          notify("connected");
        }
        let hasData = false;
        let source; // A node may name it only once per response.
        for await (const { id, event = "message", data, retry } of readEvents(response, socket ? () => {} : expectBytes)) {
          if (!isCurrent()) {
            return;
          }
          if (id) {
            const mark = data === undefined && /^(.+)@([0-9a-f]+)$/.exec(id);
            source = mark ? mark[2] : source;
            position = { lastEventId: mark ? mark[1] : id, source };
          }
          retryMillis = /^\d+$/.test(retry) ? Number(retry) : retryMillis;
          hasData ||= data !== undefined;
          isRenewing = event === "renew";
          if (data !== undefined && ["message", "started", "gap", "failed"].includes(event)) {
            notify(event, () => JSON.parse(data));
            if (event === "message") {
              notify("members", () => applyDiff(members, JSON.parse(data)));
            }
          }
        }
        if (!hasData) {
          socket?.retire(); // Its node may be unable to serve the stream. The next socket can reach another one.
        }
      }
    } catch {
      // The connection has failed or gone silent.
    }
    if (isCurrent() && isRenewing) {
      connect(true);
    } else if (isCurrent()) {
      disconnect();
      timer = setTimeout(connect, retryMillis ?? withJitter(backoffMillis));
      backoffMillis = Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS);
      notify("disconnected");
    }
  }

  function disconnect() {
    clearTimeout(timer);
    attempt?.abort();
    attempt = null;
  }

  /** A stream that is waiting for its next attempt will send the current cookies anyway. */
  function reopen() {
    if (isRefused) {
      isRefused = false;
      timer = setTimeout(connect, withJitter(MIN_BACKOFF_MILLIS)); // The `refused` handler may itself call `reconnect`.
    } else if (attempt) {
      disconnect();
      timer = setTimeout(connect);
      notify("disconnected");
    }
  }

  function stop() {
    refusedStreams.delete(self);
    lifetime.abort();
    disconnect();
  }

  const { signal } = lifetime;
  streams.addEventListener("reconnect", reopen, { signal });
  addEventListener("pagehide", disconnect, { signal });
  addEventListener("pageshow", (event) => event.persisted && !isRefused && connect(), { signal });
  addEventListener("online", () => isRefused || connect(), { signal }); // The old connection may be dead without having reported it.
  connect();
  return stop;
}

/**
 * Posts a request with a new idempotency key. Returns a promise of the Response, which is rejected only if no response
 * has come. The request may then have taken effect.
 *
 * A temporary failure is retried only if the server has shown that it uses the key, or that it has not run the request.
 *
 *   const response = await call("/rooms/lobby/say", "Hello");
 *
 * A string is sent as text, and any other body as JSON. Options:
 *   key              the idempotency key; with null, none is sent and nothing is repeated
 *   timeoutMillis    for how long attempts are made; one minute by default
 *   headers          further headers; such a request uses HTTP
 *   socket           with true, uses the socket of the page's streams, and so the cookies that it was opened with
 *   withCredentials  as for `listen`
 */
export async function call(url, body, options = {}) {
  const address = new URL(url, document.baseURI);
  const { key = newKey(address.origin), timeoutMillis = 60000 } = options;
  const isJson = body !== undefined && typeof body !== "string";
  const request = {
    method: "POST",
    body: isJson ? JSON.stringify(body) : body,
    headers: {
      ...(body !== undefined && { "Content-Type": isJson ? "application/json" : "text/plain; charset=utf-8" }),
      // A new key is not escaped, so that it is the same for a handler that passes the header on as it is.
      ...(key !== null && { "Idempotency-Key": options.key === undefined ? key : encodeURIComponent(key) }),
    },
  };
  const startMillis = Date.now(); // Unlike performance.now(), it advances while the device sleeps.
  const deadline = performance.now() + timeoutMillis;
  for (let backoffMillis = 200; ; backoffMillis = Math.min(2 * backoffMillis, 3000)) {
    const leftMillis = Math.max(1, Math.ceil(deadline - performance.now()));
    const signal = AbortSignal.timeout(key === null ? leftMillis : Math.min(leftMillis, MAX_ATTEMPT_MILLIS));
    const isLast = () => key === null || performance.now() + backoffMillis >= deadline;
    try {
      const sent = readClocks();
      const response = await post(address, { ...request, signal }, options);
      learnClock(address.origin, sent, response);
      learnKeyUse(address, response);
      const isRepeatable = keyedUrls.has(address.href) || response.headers.has("Muster-Not-Run");
      const content = await response.arrayBuffer(); // A broken body is a failed attempt too.
      if (isLast() || ![408, 429, 502, 503, 504].includes(response.status) || !isRepeatable) {
        return new Response(content.byteLength > 0 ? content : null, response);
      }
    } catch (error) {
      if (isLast() || !keyedUrls.has(address.href)) {
        throw error;
      }
    }
    await pause(backoffMillis);
    // An entity that has discarded the key must refuse the retry. The growing margin covers its time in transit.
    request.headers["Idempotency-Age-Ms"] = Math.ceil(1.1 * Math.max(0, Date.now() - startMillis)) + 1000;
  }
}

/** Remembers whether the handler of a URL uses its key, because neither a lost response nor a proxy's can show that. */
function learnKeyUse({ href }, { headers, ok }) {
  if (headers.has("Muster-Key-Used") && !headers.has("Muster-Key-Ignored")) {
    keyedUrls.add(href);
    if (keyedUrls.size > MAX_KEYED_URLS) {
      keyedUrls.delete(keyedUrls.values().next().value);
    }
  } else if (ok || headers.has("Muster-Key-Ignored")) {
    keyedUrls.delete(href);
  }
}

const readClocks = () => ({ wall: Date.now(), steady: performance.now() });

/** Pairs a node's time with the moment of sending, so that a key is dated no earlier than its arrival would be. */
function learnClock(origin, sent, response) {
  const nodeMillis = Number(response.headers.get("Muster-Time-Ms"));
  if (nodeMillis > 0 && performance.now() - sent.steady <= MAX_CLOCK_ERROR_MILLIS) {
    clocksByOrigin.set(origin, { ...sent, nodeMillis });
  }
}

/**
 * Returns a key that is marked with the nodes' time, which a busy entity need not keep. Without a recent reading of that
 * time, the key has no mark. The two local clocks disagree after the device has slept or its time has been set.
 */
function newKey(origin) {
  const random = crypto.getRandomValues(new Uint32Array(4)).join("-");
  const known = clocksByOrigin.get(origin);
  const now = readClocks();
  const ageMillis = known ? now.steady - known.steady : Infinity;
  return ageMillis <= MAX_CLOCK_AGE_MILLIS && Math.abs(now.wall - known.wall - ageMillis) <= MAX_CLOCK_ERROR_MILLIS / 10
    ? `muster-once:${Math.ceil(known.nodeMillis + ageMillis)}:${random}`
    : random;
}

/**
 * Opens all streams anew, including refused ones, in every tab of this origin. A stream keeps the cookies that it was
 * opened with, so call this after a sign-in or sign-out.
 */
export function reconnect() {
  tabs?.postMessage(null);
  reopenStreams();
}

function reopenStreams() {
  closeSockets();
  streams.dispatchEvent(new Event("reconnect"));
}

function closeSockets() {
  for (const socket of [...sockets]) {
    socket.close();
  }
}

const overHttp = (address, request, options) =>
  fetch(address, {
    ...request,
    headers: { ...request.headers, ...options.headers },
    credentials: options.withCredentials ? "include" : "same-origin",
    cache: "no-store",
  });

/** A script cannot see that a cookie has changed, for example in another tab, so only HTTP is sure to send the current ones. */
async function post(address, request, options) {
  const socket = options.socket === true && !options.headers && [...sockets].findLast((open) => open.canCall(address));
  const response = socket && (await socket.send(address, { ...request, headers: { ...request.headers, "Muster-Cookies": socket.cookies } }));
  if ([401, 403].includes(response?.status)) {
    socket.isStale = true; // The credentials of its handshake may have expired.
  } else if (response && response.status !== USE_HTTP) {
    return response;
  }
  return overHttp(address, request, options);
}

/**
 * Asks over HTTP first. A server with a socket keeps the request and answers with a ticket, for which the socket then
 * carries the response. Any other server answers with the stream. Only HTTP can refuse a stream.
 */
async function openStream(url, { lastEventId, source }, options, signal) {
  const address = new URL(url);
  const headers = { Accept: EVENT_STREAM };
  if (lastEventId) {
    address.searchParams.set("lastEventId", lastEventId);
    if (source) {
      address.searchParams.set("lastEventSource", source);
    }
    if (address.origin === location.origin) {
      headers["Last-Event-ID"] = lastEventId; // For another origin, it would need a preflight.
    }
  }
  const get = (parameter) => overHttp(address, { headers: { ...headers, Accept: EVENT_STREAM + parameter }, signal }, options);
  const fallBack = async (reason) => ({ response: await get(`; muster-source=1; muster-fallback=${reason}`) }); // The node counts it.
  if (options.socket === false || options.headers) {
    return { response: await get("") };
  }
  for (let offers = 1; ; offers++) {
    const first = await get("; muster-source=1; muster-socket=1");
    if (first.status !== 204) {
      return { response: first };
    }
    const target = new URL(first.url);
    const [socketPath, requestPath, cookies, ticket] = first.headers.get("Muster-Socket")?.split(" ") ?? [];
    if (!ticket || !target.pathname.endsWith(requestPath)) {
      return fallBack("offer");
    }
    const base = target.origin + target.pathname.slice(0, -requestPath.length); // A proxy may remove a prefix.
    const socket = await Socket.open(base, socketPath, cookies);
    if (!socket) {
      return fallBack("handshake");
    }
    const response = await socket.send(target, { method: "GET", headers: { ...headers, "Muster-Cookies": cookies, "Muster-Ticket": ticket }, signal });
    if (!response) {
      return fallBack("size");
    } else if (response.status === 200) {
      return { response, socket };
    } else if (response.status !== USE_HTTP) {
      return fallBack("refused");
    } else if (offers === MAX_OFFERS) {
      return fallBack("ticket");
    }
    await pause(200 * offers); // The next offer may come from another node.
  }
}

/** Updates the members of a room, and returns them ordered by key. */
function applyDiff(members, diff) {
  if (Array.isArray(diff)) {
    return diff;
  } else if (diff.reset) {
    members.clear();
  }
  diff.left.forEach((key) => members.delete(key));
  diff.members.forEach((member) => members.set(member.key, member));
  return [...members.keys()].sort().map((key) => members.get(key));
}

/** Yields the fields of each event. */
async function* readEvents(response, onBytes) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let line = "";
  let fields = {};
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    onBytes();
    const pieces = part.value.split("\n");
    const rest = pieces.pop();
    for (const piece of pieces) {
      const [, name, value] = /^([^:]*):? ?(.*?)\r?$/s.exec((line + piece).replace(/^\r$/, ""));
      if (name) {
        fields[name] = name === "data" && "data" in fields ? `${fields.data}\n${value}` : value;
      } else if (line + piece === "" || line + piece === "\r") {
        yield fields;
        fields = {};
      }
      line = "";
    }
    line += rest;
  }
}

const sockets = new Set();
const failuresByUrl = new Map();
addEventListener("pagehide", closeSockets);
addEventListener("online", closeSockets);
tabs?.addEventListener("message", reopenStreams);

/** A WebSocket that carries requests, and returns their responses as `fetch` would. */
class Socket {
  #responses = new Map();
  #lastId = 0;
  #hasReceived = false;
  #timer;
  #webSocket;
  isOpen = false;
  isRetired = false;
  hasFailed = false;

  /** Whether the credentials of the handshake may be out of date. Streams do not use them, but calls would. */
  isStale = false;

  /** Returns the open socket for a server's offer, or nothing if the stream should use HTTP. */
  static async open(base, socketPath, cookies) {
    const url = base.replace(/^http/, "ws") + socketPath;
    const failures = failuresByUrl.get(url);
    const isPaused = failures?.allowed <= 0;
    if (isPaused && performance.now() < failures.untilMillis) {
      return null;
    }
    let socket = [...sockets].find((known) => known.url === url && !known.isRetired);
    if (!socket) {
      try {
        socket = new Socket(url, base, cookies);
      } catch {
        return null; // The browser forbids the socket.
      }
    }
    if (isPaused) {
      return null; // No stream waits for this attempt. If it succeeds, later ones use the socket.
    }
    socket.isStale ||= socket.cookies !== cookies;
    if (await socket.opened) {
      return socket;
    }
    const { allowed, hasWorked } = failuresByUrl.get(url) ?? {};
    if (allowed <= 0) {
      return null;
    } else if (socket.hasFailed && !hasWorked) {
      return Socket.open(base, socketPath, cookies); // The balancer may have chosen a node that is stopping.
    }
    throw new Error("The socket could not be opened");
  }

  constructor(url, base, cookies) {
    Object.assign(this, { url, base, cookies });
    this.#webSocket = Object.assign(new WebSocket(url), { binaryType: "arraybuffer" });
    this.opened = new Promise((resolve) => (this.settle = resolve));
    this.#webSocket.onopen = () => {
      this.isOpen = true;
      this.#expectMessage();
      this.settle(true);
    };
    this.#webSocket.onmessage = ({ data }) => this.#receive(new Uint8Array(data));
    this.#webSocket.onclose = this.#webSocket.onerror = () => this.#fail(this.isOpen); // A policy that blocks it causes no close.
    this.#timer = setTimeout(() => this.#fail(true), MAX_HANDSHAKE_MILLIS);
    sockets.add(this);
  }

  /** The socket of the HTTP API is under /entities/, and so are its requests. */
  canCall(address) {
    const isUnder = (path) => address.href.startsWith(this.base + path);
    return this.isOpen && !this.isRetired && !this.isStale && isUnder("/") && isUnder("/entities/") === this.url.endsWith("/entities/socket");
  }

  /** Returns a promise of the response, or nothing if the request is too large. */
  send(address, { method, headers, body = "", signal }) {
    const id = ++this.#lastId;
    const target = (address.origin + address.pathname + address.search).slice(this.base.length);
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\n`);
    const message = encoder.encode(`${id} ${method} ${target}\n${lines.join("")}\n${body}`);
    if (message.length > MAX_MESSAGE_BYTES) {
      return null;
    }
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      if (!this.isOpen) {
        throw new Error("The socket has closed");
      }
      this.#responses.set(id, { resolve, reject });
      signal.addEventListener("abort", () => {
        if (this.#responses.has(id)) {
          this.#webSocket.send(`${id} CANCEL`);
          this.#end(id, signal.reason);
        }
      });
      this.#webSocket.send(message);
    });
  }

  /** Takes no further requests, and closes after the last response. */
  retire() {
    this.isRetired = true;
    if (this.isOpen && this.#responses.size === 0) {
      this.close();
    }
  }

  close() {
    clearTimeout(this.#timer);
    this.isOpen = false;
    sockets.delete(this);
    this.#webSocket.onmessage = this.#webSocket.onclose = this.#webSocket.onerror = this.#webSocket.onopen = null;
    this.#webSocket.close();
    this.settle(false);
    [...this.#responses.keys()].forEach((id) => this.#end(id, new Error("The socket has closed")));
  }

  /** A first handshake that is refused costs little time, so it is repeated. One that leads to silence is not. */
  #fail(isSilent) {
    if (!this.#hasReceived) {
      const { allowed = isSilent ? 1 : 4, hasWorked } = failuresByUrl.get(this.url) ?? {};
      failuresByUrl.set(this.url, { allowed: allowed - 1, hasWorked, untilMillis: performance.now() + SOCKET_PAUSE_MILLIS });
    }
    this.hasFailed = true;
    this.close();
  }

  #expectMessage() {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#fail(true), MAX_SOCKET_SILENCE_MILLIS);
  }

  #receive(bytes) {
    if (!this.#hasReceived) {
      this.#hasReceived = true;
      failuresByUrl.set(this.url, { allowed: 5, hasWorked: true }); // Where a socket has worked, a failure is probably that of one node.
    }
    this.#expectMessage();
    const decode = (part) => new TextDecoder().decode(part);
    const lineEnd = bytes.indexOf(10);
    const [idText, kind] = decode(bytes.subarray(0, lineEnd)).split(" ");
    const content = bytes.subarray(lineEnd + 1);
    const response = this.#responses.get(Number(idText));
    if (kind === "C") {
      this.retire();
    } else if (response && kind === "H") {
      const [status, ...lines] = decode(content).split("\n");
      const headers = lines.map((line) => /^([^:]+): (.*)$/s.exec(line).slice(1));
      const body = new ReadableStream({ start: (controller) => (response.body = controller) });
      response.resolve(new Response(["204", "205", "304"].includes(status) ? null : body, { status: Number(status), headers }));
    } else if (response && kind === "D") {
      response.body.enqueue(content);
    } else if (response) {
      this.#end(Number(idText), kind === "E" ? null : new Error("The server has aborted the response"));
    }
  }

  #end(id, error) {
    const { body, reject } = this.#responses.get(id);
    this.#responses.delete(id);
    if (error) {
      reject(error);
      body?.error(error);
    } else {
      body.close();
    }
    if (this.isRetired) {
      this.retire();
    }
  }
}
