// Connects to the node with server-sent events, and falls back to polling if a proxy buffers the events.
// The stream is read with fetch, because EventSource cannot send headers and never reconnects after a 503.
"use strict";

const IDLE_TIMEOUT_MILLIS = 5000; // The node writes to the stream at least every two seconds.
const QUERY_TIMEOUT_MILLIS = 15000; // Longer than the node waits for other members.
const RETRY_DELAY_MILLIS = 2000;
const STREAM_RETRY_MILLIS = 60000;
// A browser opens only six HTTP/1.1 connections to a server, so in a frame the console leaves them to the page.
const IS_FRAMED = window.top !== window;
const BASE = document.currentScript.src;
const LOCKED_NOTE = element("token-note").textContent;

let token = ""; // Kept only in memory, so a reload discards it.
let subscription = new AbortController();
let lastUpdateMillis = 0;

/** An HTTP response with an error status. */
class HttpError extends Error {
  constructor(status, detail) {
    super(`it returned HTTP ${status}`);
    this.detail = detail;
    this.status = status;
  }
}

/** Restarts the subscription with the current token, or pauses it while the page is hidden. */
function reconnect() {
  subscription.abort();
  subscription = new AbortController();
  if (document.hidden) {
    showConnection("paused", "Paused");
  } else {
    receiveUpdates(subscription.signal);
    watchReport("readiness", subscription.signal, showReadiness);
    watchProblems(subscription.signal);
    watchSubscriptions(subscription.signal);
    watchEntityViews(subscription.signal);
    watchSources(subscription.signal);
  }
  watchWorkflow();
  watchPicture();
  watchOpenTab();
}

/** Passes a document and the time of its request to `show`, or the failure to `showFailure`, until `signal` is aborted. */
async function poll(name, intervalMillis, signal, show, showFailure) {
  while (!signal.aborted) {
    const askedMillis = performance.now();
    const read = async (response) => {
      const content = await response.json();
      if (!signal.aborted) {
        show(content, askedMillis);
      }
    };
    try {
      await request(name, signal, read, QUERY_TIMEOUT_MILLIS);
    } catch (failure) {
      if (!signal.aborted) {
        showFailure(failure);
      }
    }
    await new Promise((resolve) => setTimeout(resolve, intervalMillis));
  }
}

const describeFailure = (failure) =>
  failure instanceof HttpError ? (failure.detail ?? `the node returned HTTP ${failure.status}`) : "the node is not responding";

async function receiveUpdates(signal) {
  let nextStreamMillis = 0;
  while (!signal.aborted) {
    try {
      await request("state", signal, async (response) => onState(await response.json(), signal));
      const isPolling = IS_FRAMED || Date.now() < nextStreamMillis;
      showConnection("live", isPolling ? "Live, by polling" : "Live");
      if (!isPolling && !(await streamEvents(signal))) {
        nextStreamMillis = Date.now() + STREAM_RETRY_MILLIS;
      }
    } catch (failure) {
      nextStreamMillis = 0;
      if (!signal.aborted) {
        onFailure(failure);
      }
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MILLIS));
  }
}

/** Shows events until the stream ends or times out, then polls the node once. Returns whether any event arrived. */
async function streamEvents(signal) {
  let hasEvents = false;
  try {
    await request("events", signal, async (response, resetTimeout) => {
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
      let rest = "";
      for (let part = await reader.read(); !part.done; part = await reader.read()) {
        resetTimeout();
        const lines = (rest + part.value).split("\n");
        rest = lines.pop();
        for (const line of lines.filter((candidate) => candidate.startsWith("data:"))) {
          onState(JSON.parse(line.slice("data:".length)), signal);
          hasEvents = true;
        }
      }
    });
  } catch {
    // The request below determines whether the node failed or only the stream did.
  }
  await request("state", signal, async (response) => onState(await response.json(), signal));
  return hasEvents;
}

/** Passes the response to `read`, which must call its second argument on progress to reset the idle timeout. */
async function request(name, signal, read, timeoutMillis = IDLE_TIMEOUT_MILLIS) {
  if (signal.aborted) {
    throw signal.reason;
  }
  const controller = new AbortController();
  const abort = () => controller.abort();
  let watchdog = 0;
  const resetTimeout = () => {
    clearTimeout(watchdog);
    watchdog = setTimeout(abort, timeoutMillis);
  };
  signal.addEventListener("abort", abort);
  resetTimeout();
  try {
    const response = await fetch(new URL(token && !name.startsWith("picture") ? `full/${name}` : name, BASE), {
      headers: token ? { Authorization: `Bearer ${token}` } : {},
      cache: "no-store",
      signal: controller.signal,
    });
    if (!response.ok) {
      throw new HttpError(response.status, (await response.json().catch(() => null))?.detail);
    }
    await read(response, resetTimeout);
  } finally {
    clearTimeout(watchdog);
    signal.removeEventListener("abort", abort);
    abort();
  }
}

function onState(state, signal) {
  if (!signal.aborted) {
    lastUpdateMillis = Date.now();
    showState(state);
    if (token) {
      showTokenNote("", "User data is shown. The token is discarded when you close or reload this page.");
    }
  }
}

function onFailure(failure) {
  if (token && failure.status === 401) {
    clearToken("bad", "The node rejected this token.");
  } else if (token && failure.status === 403) {
    clearToken("bad", "This node has no token. Start it with muster.web-token-file.");
  } else {
    const cause = failure instanceof HttpError ? failure.message : "it is not responding";
    const staleNote = lastUpdateMillis ? ` The data shown is from ${formatTime(lastUpdateMillis)}.` : "";
    showConnection("lost", "No connection", `Lost the connection to the node: ${cause}.${staleNote} Reconnecting…`);
  }
}

function showConnection(condition, label, sentence = "") {
  document.body.dataset.connection = condition;
  setText("connection", label);
  setText("lost", sentence);
  element("lost").hidden = !sentence;
}

function showTokenNote(tone, text) {
  element("token-note").className = `aside ${tone}`;
  setText("token-note", text);
}

function setToken(newToken) {
  token = newToken;
  element("token").value = "";
  element("token").disabled = Boolean(token);
  setText("toggle", token ? "Hide user data" : "Show user data");
  reconnect();
}

function clearToken(tone, note) {
  hideUserData();
  showTokenNote(tone, note);
  setToken("");
}

element("unlock").addEventListener("submit", (event) => {
  event.preventDefault();
  const newToken = element("token").value.trim();
  if (token) {
    clearToken("", LOCKED_NOTE);
  } else if (/^[ -~]+$/.test(newToken)) {
    element("toggle").focus();
    showTokenNote("", "Checking the token…");
    setToken(newToken);
  } else {
    showTokenNote("bad", newToken ? "A token may contain only ASCII letters, digits and punctuation." : "Enter the token first.");
  }
});

document.addEventListener("visibilitychange", reconnect);
setInterval(judgeReports, 1000);
showTabs();
reconnect();
