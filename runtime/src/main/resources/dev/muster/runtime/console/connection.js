// The way to the node: server-sent events, and questions where a proxy holds the events back.
// The stream is read with fetch, as an EventSource sends no header and gives up for good after a 503.
"use strict";

const SILENCE_MILLIS = 5000; // a stream says something at least every two seconds
const PAUSE_MILLIS = 2000;
const POLLING_MILLIS = 60000;
const BASE = document.currentScript.src;
const LOCKED_NOTE = element("token-note").textContent;

let token = ""; // in this variable only: a reload forgets it
let following = new AbortController();
let heardAt = 0;

/** An answer other than 200. */
class Refusal extends Error {
  constructor(status) {
    super(`the answer was ${status}`);
    this.status = status;
  }
}

/** Follows the node anew, with the token as it is now; not at all while nobody can see the page. */
function begin() {
  following.abort();
  following = new AbortController();
  if (document.hidden) {
    connection("paused", "Paused");
  } else {
    follow(following.signal);
  }
}

async function follow(ended) {
  let streamAt = 0;
  while (!ended.aborted) {
    try {
      await request("state", ended, async (response) => receive(await response.json(), ended));
      connection("live", Date.now() < streamAt ? "Live, by polling" : "Live");
      if (Date.now() >= streamAt && !(await listen(ended))) {
        streamAt = Date.now() + POLLING_MILLIS;
      }
    } catch (failure) {
      streamAt = 0;
      if (!ended.aborted) {
        failed(failure);
      }
    }
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MILLIS));
  }
}

/** Shows events until the stream ends or is silent, and asks at once whether the node is there. Returns whether events came. */
async function listen(ended) {
  let hasEvents = false;
  try {
    await request("events", ended, async (response, heard) => {
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
      let rest = "";
      for (let part = await reader.read(); !part.done; part = await reader.read()) {
        heard();
        const lines = (rest + part.value).split("\n");
        rest = lines.pop();
        for (const line of lines.filter((one) => one.startsWith("data:"))) {
          receive(JSON.parse(line.slice("data:".length)), ended);
          hasEvents = true;
        }
      }
    });
  } catch {
    // The question that follows tells whether the node is gone, or only the stream.
  }
  await request("state", ended, async (response) => receive(await response.json(), ended));
  return hasEvents;
}

/** Lets `read` have the answer; gives up when it has not called its second argument for too long. */
async function request(name, ended, read) {
  if (ended.aborted) {
    throw ended.reason;
  }
  const mine = new AbortController();
  const abort = () => mine.abort();
  let watchdog = 0;
  const heard = () => {
    clearTimeout(watchdog);
    watchdog = setTimeout(abort, SILENCE_MILLIS);
  };
  ended.addEventListener("abort", abort);
  heard();
  try {
    const response = await fetch(new URL(token ? `full/${name}` : name, BASE), {
      headers: token ? { Authorization: `Bearer ${token}` } : {},
      cache: "no-store",
      signal: mine.signal,
    });
    if (!response.ok) {
      throw new Refusal(response.status);
    }
    await read(response, heard);
  } finally {
    clearTimeout(watchdog);
    ended.removeEventListener("abort", abort);
    abort();
  }
}

function receive(state, ended) {
  if (!ended.aborted) {
    heardAt = Date.now();
    show(state);
    if (token) {
      tokenNote("", "User data is shown. The token is forgotten when this page is closed or loaded again.");
    }
  }
}

function failed(failure) {
  if (token && failure.status === 401) {
    lock("bad", "The node does not take this token.");
  } else if (token && failure.status === 403) {
    lock("bad", "This node has no token. Start it with muster.web-token-file.");
  } else {
    const why = failure instanceof Refusal ? failure.message : "it does not answer";
    const shown = heardAt ? ` What you see is from ${clock(heardAt)}.` : "";
    connection("lost", "No connection", `This page has lost its node: ${why}.${shown} It keeps trying.`);
  }
}

function connection(condition, word, sentence = "") {
  document.body.dataset.connection = condition;
  write("connection", word);
  write("lost", sentence);
  element("lost").hidden = !sentence;
}

function tokenNote(tone, text) {
  element("token-note").className = `aside ${tone}`;
  write("token-note", text);
}

function use(given) {
  token = given;
  element("token").value = "";
  element("token").disabled = Boolean(token);
  write("toggle", token ? "Hide user data" : "Show user data");
  begin();
}

function lock(tone, note) {
  hideUserData();
  tokenNote(tone, note);
  use("");
}

element("unlock").addEventListener("submit", (event) => {
  event.preventDefault();
  const given = element("token").value.trim();
  if (token) {
    lock("", LOCKED_NOTE);
  } else if (/^[ -~]+$/.test(given)) {
    element("toggle").focus();
    tokenNote("", "Asking the node…");
    use(given);
  } else {
    tokenNote("bad", given ? "A token has only letters, digits and punctuation of ASCII." : "Type the token first.");
  }
});

document.addEventListener("visibilitychange", begin);
begin();
