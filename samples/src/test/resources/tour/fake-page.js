// Stands in for all modules that tour.js imports, with a cluster that changes at once and a virtual clock.
// Arguments: whether the network can be cut, the control at which the trouble begins, and the kind of trouble.
const [canCut, troubleAt, trouble] = process.argv.slice(2);

let nowMillis = 0;
Date.now = () => nowMillis;
const minTimerMillis = trouble === "hidden" ? 1000 : 0; // Browsers slow down the timers of a hidden tab.
globalThis.setTimeout = (callback, millis) => {
  sentencesInOtherWindows.add(launcherCaption.sentence);
  setImmediate(() => callback((nowMillis += Math.max(millis, minTimerMillis))));
};

const replicated = { fruit: [], weather: "", present: [] };
const start = (name) => ({ name, state: "running", hasLease: true, reading: { state: replicated } });
const restartEnded = () => (nodes = nodes.map((node) => (node.hasEnded ? start(node.name) : node)));
let nodes = ["n1", "n2", "n3"].map(start);
let isStuck = false;
let renewedMillis = 0;
let launcherCaption = {};

export const launcher = { canCut: canCut === "true", visits: { sent: 0, acknowledged: 1 } };
export const listNames = () => "";
export const abort = new AbortController();
/** The sentences that the launcher had while time passed. */
export const sentencesInOtherWindows = new Set();

export async function write(name, path) {
  const [kind, value] = path.split("/");
  if (kind === "fruit") {
    replicated.fruit.push(value);
  } else if (kind === "weather") {
    replicated.weather = trouble === "overwritten" ? "snow" : value;
  }
}

/** Renews the tour's lease. */
export async function post(url, { body }) {
  if (nowMillis - renewedMillis > 15000) {
    throw new Error("the lease has expired");
  }
  renewedMillis = nowMillis;
  launcherCaption = JSON.parse(body);
}

export async function control(path) {
  const [action, name] = path.split("?")[0].split("/");
  const change = (state) => Object.assign(nodes.find((node) => node.name === name), state);
  ({
    cut: () => change({ cutOff: true, hasLease: false, hasEnded: true }),
    stop: () => change({ state: "stopped", hasEnded: true }),
    kill: () => change({ state: "killed", hasEnded: true }),
    heal: restartEnded,
    add: restartEnded,
    tour: () => (nodes = nodes.map((node) => start(node.name))), // The launcher restores at its beginning and end.
  })[action]();
  if (action === troubleAt) {
    isStuck = true;
    if (trouble === "stop") {
      abort.abort();
    } else if (trouble === "takeover") {
      abort.abort("taken over");
    } else if (trouble === "no-reply") {
      throw new Error("no reply");
    }
  }
}

export const current = () => ({
  nodes,
  isCut: nodes.some((node) => node.cutOff),
  isMerged: true,
  orphans: isStuck ? 1 : 0,
  sharesByName: new Map(),
  visitsOwner: nodes.find((node) => !node.hasEnded).name,
});
