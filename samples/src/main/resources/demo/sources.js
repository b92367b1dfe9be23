// Polls the launcher and every node while the page is visible. Polling leaves a browser's six connections per server
// to the clicks, and shows by itself which nodes have stopped replying.

const POLL_MILLIS = 250;
const TIMEOUT_MILLIS = 3000;
const SILENT_AFTER_MILLIS = 1500;

/** The launcher's list of processes, or null if a node serves this page. */
export let launcher = null;
export let isLauncherLost = false;

const readings = new Map(); // The latest { origin, at, state, membership, ring } from each origin that is polled.

let isTourPlaying = false;
let pendingStops = 0;

/** The tour must see what happens next, even in a hidden tab. */
export const setTourPlaying = (isPlaying) => (isTourPlaying = isPlaying);
const isWatched = () => isTourPlaying || !document.hidden;
const sleep = (millis) => new Promise((resolve) => setTimeout(resolve, millis));

async function get(url) {
  const response = await fetch(url, { cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MILLIS) });
  if (!response.ok) {
    throw new Error(`HTTP ${response.status}`);
  }
  return response.status === 204 ? null : response.json();
}

/** Sends a command, and throws an error with a message for the visitor if it fails. */
export async function post(url) {
  const response = await fetch(url, { method: "POST", signal: AbortSignal.timeout(2 * TIMEOUT_MILLIS) }).catch(() => null);
  if (!response?.ok) {
    const problem = await response?.json().catch(() => null);
    throw new Error(problem?.detail ?? "There was no reply. The request may or may not have been handled.");
  }
}

export async function control(path) {
  // A stopping node rejects polls, so they wait until the launcher reports its new state.
  const stops = path.startsWith("stop/") ? 1 : 0;
  pendingStops += stops;
  try {
    await post(`/control/${path}`);
    launcher = await get("/control").catch(() => launcher);
  } finally {
    pendingStops -= stops;
  }
}

/** Returns the latest reading of each node, with the time since it arrived. */
export function latestReadings() {
  return [...readings.values()].filter(Boolean).map((reading) => {
    const ageMillis = performance.now() - reading.at;
    return { ...reading, ageMillis, isFresh: ageMillis < SILENT_AFTER_MILLIS };
  });
}

/** Without a launcher, the page's own origin, which may be a proxy, leads to the other members. */
function wantedOrigins() {
  if (launcher) {
    return launcher.nodes.filter((node) => ["running", "paused"].includes(node.state)).map((node) => node.web);
  }
  const known = latestReadings();
  const fresh = known.filter((reading) => reading.isFresh);
  const members = (fresh.length ? fresh : known).flatMap((reading) => reading.state.members);
  return [location.origin, ...members.map((member) => member.web).filter(Boolean)];
}

async function followNode(origin) {
  readings.set(origin, null);
  while (wantedOrigins().includes(origin)) {
    const pause = sleep(POLL_MILLIS);
    if (isWatched() && pendingStops === 0) {
      try {
        const [state, picture] = await Promise.all([get(`${origin}/api/state`), get(`${origin}/console/picture?type=Counter`)]);
        readings.set(origin, { origin, at: performance.now(), state, ...picture });
      } catch {
        // The previous reading grows old, which is how the page shows a silent node.
      }
    }
    await pause;
  }
  readings.delete(origin);
}

/** Starts polling, and calls `onRound` several times per second. */
export function follow(onRound) {
  let isKnown = false;
  (async () => {
    while (!isKnown || launcher) {
      const pause = sleep(2 * POLL_MILLIS);
      if (isWatched()) {
        try {
          launcher = await get("/control");
          [isKnown, isLauncherLost] = [true, false];
        } catch {
          isLauncherLost = true;
        }
      }
      await pause;
    }
  })();
  setInterval(() => {
    if (isKnown && isWatched()) {
      new Set(wantedOrigins()).forEach((origin) => readings.has(origin) || followNode(origin));
      onRound();
    }
  }, POLL_MILLIS);
}
