// The demo page. It reads an event stream from one node, and fails over to another node if that one dies.
import { listen } from "./muster-events.js";

const IDLE_TIMEOUT_MILLIS = 7000; // The node sends an event or a heartbeat at least every two seconds.
const RETRY_MILLIS = 400;

const element = (id) => document.getElementById(id);
const currentGuest = loadOrCreateGuest();
const tab = [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
const node = { name: "", origin: location.origin };
let origins = [location.origin]; // The page's own origin, which may be a proxy, and the nodes of the last snapshot.
let consoleOrigin = location.origin;
let stream = null;
let room = null;
let announced = "";
const names = new Map(); // Node names by address, including those of dead nodes.

// ---- guest identity -------------------------------------------------------------------------------------------------

function loadOrCreateGuest() {
  const stored = loadGuest();
  if (stored) {
    return stored;
  }
  const pick = (list) => list[Math.floor(Math.random() * list.length)];
  const first = pick(["Brave", "Calm", "Clever", "Eager", "Gentle", "Happy", "Keen", "Lucky", "Nimble", "Quiet", "Swift", "Witty"]);
  const last = pick(["Badger", "Crane", "Dolphin", "Falcon", "Fox", "Heron", "Lynx", "Marten", "Otter", "Owl", "Panda", "Wren"]);
  const colour = pick(["#4f46e5", "#0f766e", "#b45309", "#be185d", "#1d4ed8", "#7e22ce", "#15803d", "#b91c1c", "#0e7490"]);
  const guest = { name: `${first} ${last}`, colour };
  try {
    sessionStorage.setItem("guest", JSON.stringify(guest));
  } catch {
    // Without storage the tab gets a new name on reload.
  }
  return guest;
}

function loadGuest() {
  try {
    const stored = JSON.parse(sessionStorage.getItem("guest"));
    return stored && stored.name && stored.colour ? stored : null;
  } catch {
    return null;
  }
}

// ---- the event stream -----------------------------------------------------------------------------------------------

async function readState() {
  if (stream || document.hidden) {
    return;
  }
  const controller = new AbortController();
  stream = controller;
  let watchdog = 0;
  const resetTimeout = () => {
    clearTimeout(watchdog);
    watchdog = setTimeout(() => controller.abort(), IDLE_TIMEOUT_MILLIS);
  };
  try {
    resetTimeout();
    const response = await fetch(`${node.origin}/api/events`, { signal: controller.signal, cache: "no-store" });
    if (!response.ok) {
      throw new Error(`the node returned HTTP ${response.status}`);
    }
    await readFrames(response.body, resetTimeout);
  } catch {
    // A dead node, a timeout and a hidden page are all handled by the code below.
  }
  clearTimeout(watchdog);
  if (stream === controller) {
    stream = null;
    failOver();
  }
}

async function readFrames(body, resetTimeout) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let text = "";
  for (;;) {
    const { value, done } = await reader.read();
    if (done) {
      return;
    }
    resetTimeout();
    text += value;
    const frames = text.split("\n\n");
    text = frames.pop();
    frames.forEach(onFrame);
  }
}

function onFrame(frame) {
  const lines = frame.split("\n");
  const data = lines.filter((line) => line.startsWith("data:")).map((line) => line.slice(5).trimStart()).join("\n");
  if (lines.some((line) => line === "event: snapshot" || line === "event:snapshot") && data) {
    showState(JSON.parse(data));
  }
}

function failOver() {
  if (document.hidden) {
    showConnection("connecting", "Paused while hidden");
    return;
  }
  const wasLive = element("served").dataset.state === "live";
  showConnection("lost", `${node.name || "The node"} is unavailable, trying another node…`);
  announce(`${node.name || "The node"} is unavailable. Trying another node.`);
  node.origin = origins[wasLive ? 0 : (origins.indexOf(node.origin) + 1) % origins.length];
  setTimeout(readState, RETRY_MILLIS);
}

document.addEventListener("visibilitychange", () => {
  if (document.hidden) {
    const previous = stream;
    stream = null;
    previous?.abort();
    leaveRoom();
    showConnection("connecting", "Paused while hidden");
  } else {
    readState();
  }
});

window.addEventListener("pagehide", () => stream?.abort());

// ---- presence -------------------------------------------------------------------------------------------------------

/** Joins the room on the node that serves this page, and moves to the next node after a failover. */
function joinRoom() {
  if (room?.origin !== node.origin) {
    leaveRoom();
    const query = new URLSearchParams({ ...currentGuest, tab });
    room = { origin: node.origin, leave: listen(`${node.origin}/api/room?${query}`, { message: showPresent }) };
  }
}

function leaveRoom() {
  room?.leave();
  room = null;
}

// ---- clicks ---------------------------------------------------------------------------------------------------------

const clickErrors = { visits: "", clicks: "" }; // The error of each counter's last click, shown until the next click.

async function increment(counter) {
  const nodeName = node.name || "the node";
  clickErrors[counter] = "";
  try {
    const response = await fetch(`${node.origin}/api/${counter}`, { method: "POST" });
    const reply = await response.json();
    if (!response.ok) {
      throw new Error(reply.detail);
    }
    const output = element(counter);
    showCount(output, Math.max(reply.total, Number(output.textContent) || 0));
  } catch {
    clickErrors[counter] = `${nodeName} did not acknowledge your click. It may or may not have been counted.`;
    showFooter(counter, "failed", clickErrors[counter]);
    announce(`Your click was not acknowledged by ${nodeName}. It may or may not have been counted.`);
  }
}

function showFooter(counter, condition, text) {
  const line = element(`${counter}-foot`);
  line.dataset.state = clickErrors[counter] ? "failed" : condition;
  line.textContent = clickErrors[counter] || text;
}

element("add-visit").addEventListener("click", () => increment("visits"));
element("add-click").addEventListener("click", () => increment("clicks"));

// ---- rendering ------------------------------------------------------------------------------------------------------

function showState(state) {
  const isNew = node.name !== state.node;
  node.name = state.node;
  const pages = state.members.filter((member) => member.web && member.reachable).map((member) => member.web);
  origins = pages.length ? [...new Set([location.origin, ...pages])] : origins;
  showConnection("live", `Served by ${state.node}`);
  if (isNew) {
    announce(`Connected. This page is served by ${state.node}.`);
  }
  showCount(element("visits"), state.visits.total);
  showCount(element("clicks"), state.clicks);
  showOwner(state.visits);
  showFooter("clicks", "settled", "Counted here first, merged everywhere");
  showNodes(state);
  joinRoom();
  showTimeline(state);
  showConsole();
}

/** Shows the console of the node that serves this page, and switches it after a failover. */
function showConsole() {
  if (consoleOrigin !== node.origin) {
    consoleOrigin = node.origin;
    element("console").contentWindow.location.replace(`${node.origin}/console`);
  }
}

function showConnection(condition, text) {
  const pill = element("served");
  pill.dataset.state = condition;
  element("served-text").textContent = text;
}

function showCount(output, value) {
  const text = String(value);
  if (output.textContent === text) {
    return;
  }
  const isFirst = output.textContent === "–";
  output.textContent = text;
  if (!isFirst) {
    output.classList.remove("bump");
    void output.offsetWidth; // Forces a reflow, which restarts the animation.
    output.classList.add("bump");
  }
}

function showOwner(visits) {
  const isSettled = visits.answering && visits.owner;
  const text = isSettled ? `Lives on ${visits.owner}` : "Moving to another node…";
  showFooter("visits", isSettled ? "settled" : "moving", text);
  if (announced !== text) {
    announced = text;
    announce(`Visits: ${text}`);
  }
}

function showNodes(state) {
  const members = state.members.map((member) => ({
    ...member,
    isOwner: member.name === state.visits.owner,
    isServing: member.name === state.node,
  }));
  members.sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  updateKeyedList(element("nodes"), members, (member) => member.address, (item, member) => {
    item.className = `node ${member.status}${member.isOwner ? " owner" : ""}${member.reachable ? "" : " lost"}`;
    const process = member.pid ? `pid ${member.pid}` : "starting";
    const page = createElement("span", "name");
    page.append(member.web ? link(member.web, member.name) : member.name);
    const tags = createElement("span", "tags");
    tags.append(...[
      member.reachable ? null : createElement("span", "tag lost", "unreachable"),
      member.status === "up" ? null : createElement("span", "tag", member.status),
      member.isOwner ? createElement("span", "tag owns", "owns visits") : null,
      member.isServing ? createElement("span", "tag", "serves this page") : null,
    ].filter(Boolean));
    item.replaceChildren(page, createElement("span", "detail", member.address), createElement("span", "detail", process), tags);
  });
}

function showPresent(present) {
  element("present-count").textContent = String(present.length);
  updateKeyedList(element("present"), present, (member) => member.key, (item, { key, sessions }) => {
    const guest = sessions[0];
    const initials = guest.name.split(" ").map((word) => word[0]).join("").slice(0, 2);
    const face = createElement("span", "face", initials);
    face.ariaHidden = "true";
    face.style.backgroundColor = guest.colour;
    const label = createElement("span", "who", key === tab ? `${guest.name} (you)` : guest.name);
    label.append(createElement("small", "", `on ${sessions.map((session) => session.node).join(" and ")}`));
    item.replaceChildren(face, label);
  });
}

function showTimeline(state) {
  element("timeline-view").textContent = `as seen by ${state.node}`;
  state.members.forEach((member) => names.set(member.address, member.name));
  const named = (text) => text.replace(/[0-9.]+:[0-9]+/g, (address) => names.get(address) ?? address);
  const newestFirst = state.timeline.map((event) => ({ ...event, text: named(event.text) })).reverse();
  updateKeyedList(element("timeline"), newestFirst, (event) => `${state.node} ${event.sequence}`, (item, event) => {
    const at = new Date(event.at);
    const time = createElement("time", "", at.toLocaleTimeString([], { hour12: false }));
    time.dateTime = event.at;
    item.className = "fresh";
    item.replaceChildren(time, createElement("span", "", event.text));
  });
}

/** Keeps one list item per value, matched by key. An existing item is rendered again only if its value has changed. */
function updateKeyedList(list, values, keyOf, fill) {
  const old = new Map([...list.children].map((item) => [item.dataset.key, item]));
  values.forEach((value, index) => {
    const key = keyOf(value);
    const item = old.get(key) ?? document.createElement("li");
    old.delete(key);
    item.dataset.key = key;
    const written = JSON.stringify(value);
    if (item.dataset.written !== written) {
      item.dataset.written = written;
      fill(item, value);
    }
    if (list.children[index] !== item) {
      list.insertBefore(item, list.children[index] ?? null);
    }
  });
  old.forEach((item) => item.remove());
}

function createElement(name, className, text = "") {
  const created = document.createElement(name);
  created.className = className;
  created.textContent = text;
  return created;
}

function link(address, text) {
  const created = createElement("a", "", text);
  created.href = address;
  return created;
}

function announce(text) {
  element("status").textContent = text;
}

readState();
