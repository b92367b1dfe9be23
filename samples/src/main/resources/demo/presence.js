// The presence panel, with each node's own list of who is online.
// The page joins the room on one node, and moves to another when that node fails.
import { listen } from "./muster-events.js";
import { findOtherNode } from "./sources.js";
import { visitsOwnerOf } from "./visits.js";

const guest = loadOrCreateGuest();
const tab = [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
let room = null;

export function showPresence({ nodes, observers }) {
  stayInRoom(observers);
  setChildren("views", nodes.map((node) => createView(node, nodes)));
  const other = observers.find(({ reading }) => reading.origin !== room?.origin);
  element("another-window").hidden = !other;
  if (other) {
    setAttributes(element("another-window"), { href: other.web || other.reading.origin });
    setText("another-window", `Open another window on ${other.name}`);
  }
}

function stayInRoom(observers) {
  const candidates = observers.filter((node) => node.hasLease === observers[0].hasLease && node.state === "running");
  if (candidates.length && !candidates.some(({ reading }) => reading.origin === room?.origin)) {
    const node = candidates.find(({ reading }) => reading.origin === location.origin) ?? candidates[0];
    joinRoom(node.reading.origin);
  }
}

function joinRoom(origin) {
  // A hidden tab does not poll, so only the end of its stream shows that the node has failed.
  const disconnected = async () => {
    const other = document.hidden && (await findOtherNode(origin));
    if (other && room.origin === origin) {
      joinRoom(other);
    }
  };
  room?.leave();
  room = { origin, leave: listen(`${origin}/api/room?${new URLSearchParams({ ...guest, tab })}`, { disconnected }) };
}

function createView(node, nodes) {
  const title = withTone(node.color, createElement("h3", "dot", node.name));
  const view = createElement("li", node.cutOff ? "beyond-cut" : "", title);
  view.dataset.key = node.name;
  if (!node.isFresh) {
    view.append(createElement("p", "absent", node.status || "no reply"));
    return view;
  }
  const { present, visits } = node.reading.state;
  const isLive = visitsOwnerOf(node);
  title.append(` sees ${new Set(present.map((session) => session.tab)).size} online`, createElement("small", isLive ? "" : "doubt", `${isLive ? "Visits" : "Waits at"} ${formatNumber(visits.total)}`));
  for (const host of nodes) {
    // A tab that reconnects can have two sessions for a moment.
    const byTab = new Map(present.filter((session) => session.node === host.name).map((session) => [session.tab, session]));
    const names = [...byTab.values()].sort((a, b) => a.name.localeCompare(b.name)).map(createName);
    const nobody = createElement("small", "", host.cutOff !== node.cutOff && !host.hasEnded ? "hidden by the cut" : "nobody");
    view.append(withTone(host.color, createElement("p", "sessions", createElement("small", "", `on ${host.name}`), ...(names.length ? names : [nobody]))));
  }
  return view;
}

function createName(session) {
  return session.tab === tab ? withTone(session.colour, createElement("bdi", "you", `${session.name} (you)`)) : createElement("bdi", "", session.name);
}

function loadOrCreateGuest() {
  const stored = loadGuest();
  if (stored) {
    return stored;
  }
  const pick = (list) => list[Math.floor(Math.random() * list.length)];
  const first = pick(["Brave", "Calm", "Clever", "Eager", "Gentle", "Happy", "Keen", "Lucky", "Nimble", "Quiet", "Swift", "Witty"]);
  const last = pick(["Badger", "Crane", "Dolphin", "Falcon", "Fox", "Heron", "Lynx", "Marten", "Otter", "Owl", "Panda", "Wren"]);
  const colour = pick(["#4f46e5", "#0f766e", "#be185d", "#1d4ed8", "#7e22ce", "#15803d", "#0e7490"]);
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
