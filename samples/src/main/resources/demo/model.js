// Combines the launcher's list of processes with the nodes' readings into the one model that all panels draw.

const ENDED_STATES = ["killed", "stopped", "exited"];
const SHOW_ENDED_MILLIS = 20000;
const NODE_COLORS = ["#5558e8", "#0d8a7e", "#b03fb5", "#1f7fc1", "#638214", "#64748b", "#7c3aed"]; // Amber and red mean trouble.

const stylesByAddress = new Map(); // Includes nodes that are gone, whose shards and decisions may still be shown.
const colorsByName = new Map();
const lastAliveMillis = new Map();
const lastReadings = new Map();

export const styleOf = (address) => stylesByAddress.get(address) ?? { name: address, color: "var(--soft)" };
export const listNames = (nodes) => new Intl.ListFormat("en").format(nodes.map((node) => node.name));

/**
 * Returns the model. A node has its process's `state`, its latest `reading`, and as `member` what the first of the
 * other observers knows of it. The observers are the nodes that reply, those with the best view first.
 */
export function buildModel(launcher, readings) {
  const processes = launcher?.nodes ?? listMembers(readings);
  const nodes = processes.map((process) => toNode(process, readings)).filter(isWorthShowing); // Every window assigns the same colors.
  const rank = (node) => 2 * node.hasLease + !node.cutOff;
  const observers = nodes.filter((node) => node.isFresh).sort((a, b) => rank(b) - rank(a));
  for (const node of nodes) {
    node.observer = observers.find((other) => other !== node && rank(other) >= rank(node)) ?? observers.find((other) => other !== node);
    node.member = node.observer?.reading.membership.members.find(({ address, uid }) => `${address}#${uid}` === node.run || (!node.run && address === node.address));
    [node.tone, node.status] = describe(node);
  }
  const liveSides = new Set(nodes.filter((node) => !node.hasEnded).map((node) => node.cutOff));
  return { nodes, observers, isCut: nodes.some((node) => node.cutOff), hasTwoSides: liveSides.size === 2 };
}

/** Stands in for the launcher's list when a node serves the page. */
function listMembers(readings) {
  const members = readings.filter((reading) => reading.isFresh).flatMap((reading) => reading.state.members);
  const byAddress = new Map(members.sort((a, b) => Boolean(a.web) - Boolean(b.web)).map((member) => [member.address, member]));
  const runAt = (address) => readings.find((reading) => reading.isFresh && reading.membership.address === address)?.state.run ?? "";
  return [...byAddress.values()]
    .map(({ name, address, web, pid }) => ({ name, address, web, pid, run: runAt(address), state: "running", cutOff: false }))
    .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
}

function isWorthShowing({ name, state, cutOff }) {
  if (!ENDED_STATES.includes(state)) {
    lastAliveMillis.set(name, performance.now());
  }
  return cutOff || state === "exited" || performance.now() - lastAliveMillis.get(name) < SHOW_ENDED_MILLIS;
}

function toNode(process, readings) {
  const { name, address, run, state } = process;
  const color = colorsByName.get(name) ?? colorsByName.set(name, NODE_COLORS[colorsByName.size % NODE_COLORS.length]).get(name);
  stylesByAddress.set(address, { name, color });
  const hasEnded = ENDED_STATES.includes(state);
  const own = readings.filter((reading) => reading.membership.address === address && (!run || reading.state.run === run));
  const reading = own.sort((a, b) => a.ageMillis - b.ageMillis)[0];
  if (reading || state === "starting") {
    lastReadings.set(name, reading);
  }
  const isFresh = !hasEnded && state !== "paused" && Boolean(reading?.isFresh);
  // A lease is a deadline, so it keeps running down while its node is paused.
  const left = isFresh || state === "paused" ? (reading?.membership.leaseMillis ?? undefined) : undefined;
  const leaseMillis = left && Math.max(0, left - reading.ageMillis);
  return { ...process, color, hasEnded, isFresh, leaseMillis, hasLease: isFresh && left !== 0, reading: reading ?? lastReadings.get(name) };
}

function describe({ state, failure, hasEnded, member, observer, isFresh, hasLease }) {
  if (hasEnded) {
    return ["gone", failure ? "failed to start" : state === "exited" ? "shut down" : state];
  } else if (state === "starting" || state === "stopping") {
    return ["doubt", state];
  }
  const isRemoved = observer?.hasLease && !member && !hasLease && (isFresh || state === "paused");
  const verdict = isRemoved ? "removed" : observer?.hasLease && member && member.liveness !== "alive" ? member.liveness : "";
  if (state === "paused") {
    return [isRemoved ? "bad" : "doubt", ["paused", verdict].filter(Boolean).join(", ")];
  } else if (isRemoved || verdict === "unreachable" || (isFresh && !hasLease)) {
    return ["bad", isFresh && !hasLease && !isRemoved ? "no lease" : verdict];
  }
  const isUnknown = !isFresh && member?.liveness !== "alive";
  return verdict || isUnknown ? ["doubt", verdict || "no reply"] : ["", ""];
}
