// Polls the launcher and every node while the page is visible. Polling leaves a browser's six connections per server
// to the clicks, and shows by itself which nodes have stopped replying.

const POLL_MILLIS = 250;
const TIMEOUT_MILLIS = 3000;
const SILENT_AFTER_MILLIS = 1500;

/** The launcher's list of processes, or null if there is none or the page has never reached it. */
export let launcher = null;
export let isLauncherLost = false;
/** Only the launcher's own page may use the controls. */
export const hasControls = () => Boolean(launcher) && !isLauncherLost && launcherUrl.origin === location.origin;

const readings = new Map(); // The latest { origin, at, state, membership, ring } from each origin that is polled.

let launcherUrl = new URL("/control", location); // A node redirects to the launcher, which outlives it.
let lastLauncherRequest = 0;
let lastLauncherReply = 0;
let backgroundTasks = 0;
let pendingStops = 0;

const isWatched = () => backgroundTasks > 0 || !document.hidden;
export const sleep = (millis) => new Promise((resolve) => setTimeout(resolve, millis));

/** Runs a task that must see what happens next, even in a hidden tab. */
export function keepPolling(task) {
  backgroundTasks++;
  return task().finally(() => backgroundTasks--);
}

const get = async (url) => (await request(url)).json();

async function request(url) {
  const response = await fetch(url, { cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MILLIS) });
  if (!response.ok) {
    throw new Error(`HTTP ${response.status}`);
  }
  return response;
}

/** Ignores a reply that a later one has overtaken, because it may predate a control. */
async function refreshLauncher() {
  const number = ++lastLauncherRequest;
  const response = await request(launcherUrl);
  const view = response.status === 204 ? null : await response.json();
  if (number > lastLauncherReply) {
    [launcher, launcherUrl, lastLauncherReply] = [view, new URL(response.url), number];
  }
}

/** Sends a command, and throws an error with a message for the visitor if it fails. */
export async function post(url, options) {
  const response = await fetch(url, { ...options, method: "POST", signal: AbortSignal.timeout(2 * TIMEOUT_MILLIS) }).catch(() => null);
  if (!response?.ok) {
    const problem = await response?.json().catch(() => null);
    const message = problem?.detail ?? "There was no reply. The request may or may not have been handled.";
    throw Object.assign(new Error(message), { status: response?.status });
  }
}

/** Describes the state on which it depends whether the launcher refuses a control. */
export const describeLauncher = () => [launcher?.tour === null, launcher?.nodes.map(({ name, state, cutOff }) => [name, state, cutOff])].join();

/** Uses a control. If the launcher refuses it, the error has the launcher's state as `refusedIn`. */
export async function control(path) {
  // A stopping node rejects polls, so they wait until the launcher reports its new state.
  const stops = path.startsWith("stop/") ? 1 : 0;
  pendingStops += stops;
  try {
    await post(`/control/${path}`, { keepalive: true }); // A page that is closing can still end its tour.
    await refreshLauncher().catch(() => {});
  } catch (failure) {
    await refreshLauncher().catch(() => {});
    throw Object.assign(failure, failure.status === 409 && { refusedIn: describeLauncher() });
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

/** Returns the origin of another node that replies, if there is one. It needs no timer, which a hidden tab would delay. */
export async function findOtherNode(failedOrigin) {
  await refreshLauncher().catch(() => {});
  const isCutOff = (origin) => launcher?.nodes.some((node) => node.web === origin && node.cutOff);
  const others = wantedOrigins().filter((origin) => origin !== failedOrigin && !isCutOff(origin));
  return Promise.any(others.map((origin) => get(`${origin}/api/state`).then(() => origin))).catch(() => null);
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
    while (lastLauncherReply === 0 || launcher) {
      const pause = sleep(2 * POLL_MILLIS);
      if (isWatched()) {
        try {
          await refreshLauncher();
          isLauncherLost = false;
        } catch {
          isLauncherLost = Boolean(launcher); // Behind a proxy, a node's page may never reach the launcher.
        }
        isKnown = true;
      }
      await pause;
    }
  })();
  let rounds = 0;
  setInterval(() => {
    rounds = isKnown && isWatched() ? rounds + 1 : 0;
    if (rounds > 0) {
      new Set(wantedOrigins()).forEach((origin) => readings.has(origin) || followNode(origin));
    }
    if (rounds > 2) { // Until the first polls return, every node would look silent.
      onRound();
    }
  }, POLL_MILLIS);
}
