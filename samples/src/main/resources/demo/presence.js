// The presence panel. The page joins the room on one node, and moves to another when that node fails.
import { listen } from "./muster-events.js";

const guest = loadOrCreateGuest();
const tab = [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
let room = null;

export function showPresence({ observers }) {
  const candidates = observers.filter((node) => node.hasLease === observers[0].hasLease && node.state === "running");
  if (!candidates.some(({ reading }) => reading.origin === room?.origin)) {
    leaveRoom();
    joinRoom(candidates[Math.floor(Math.random() * candidates.length)]);
  }
}

function joinRoom(node) {
  if (node) {
    const { origin } = node.reading;
    room = { origin, leave: listen(`${origin}/api/room?${new URLSearchParams({ ...guest, tab })}`, { message: showPresent }) };
  } else {
    showPresent([]);
  }
}

function leaveRoom() {
  room?.leave();
  room = null;
}

function showPresent(present) {
  setChildren("present", present.map(({ key, sessions }) => {
    const { name, colour } = sessions[0];
    const face = createElement("span", "face", name.split(" ", 2).map((word) => [...word][0]).join(""));
    face.ariaHidden = "true";
    face.style.backgroundColor = colour;
    const where = createElement("small", "", `${key === tab ? "you, " : ""}on ${sessions.map((session) => session.node).join(" and ")}`);
    return createElement("li", "", face, createElement("span", "", createElement("bdi", "", name), where));
  }));
}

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

document.addEventListener("visibilitychange", () => document.hidden && leaveRoom());
