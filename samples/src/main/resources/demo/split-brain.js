// The split-brain panel: which side holds leases, and the resolver's latest decision.
import { listNames, styleOf } from "./model.js";

const SENTENCES = {
  crash: (self, victims) => `${self} removed ${victims}, whose process had exited.`,
  split: (self, victims) => `${self} removed ${victims}, whose lease had run out, as a majority confirmed.`,
  lost: (self) => `${self} shut itself down, because it was on the losing side.`,
  removed: (self) => `${self} shut itself down, because the others had removed it.`,
  no_lease: (self) => `${self} shut itself down, because no majority had renewed its lease for too long.`,
};

const seen = new Set();
let latest = null;

export function showSplitBrain({ nodes, observers, isCut, hasTwoSides }, launcher) {
  const live = nodes.filter((node) => !node.hasEnded && node.state !== "starting" && (observers.length || node.state === "paused"));
  const sides = isCut ? [false, true].map((side) => live.filter((node) => node.cutOff === side)) : [true, false].map((has) => live.filter((node) => holdsLease(node) === has));
  setChildren("sides", sides.filter((side) => side.length).map((side) => describeSide(side, isCut)));
  const isOpen = hasTwoSides || live.some((node) => node.state === "paused");
  observers.forEach(noteDecisions);
  // During a cut or a pause, a decision about an earlier fault would read as its outcome.
  const isCurrent = !isOpen || nodes.some((node) => (node.cutOff || node.state === "paused") && latest?.victims.includes(node.run));
  const decision = (isCurrent && latest?.text) || "";
  const grace = `${launcher?.graceSeconds} s`;
  const waiting = `In this demo, the resolver removes a node ${grace} after it becomes unreachable.`;
  setText("decision-title", decision ? "The resolver’s latest decision" : isOpen ? waiting : "The resolver has nothing to decide.");
  setText("decision", decision);
}

/** For a node that it cannot read, as behind a proxy, the page goes by what another node reports. */
const holdsLease = (node) => (node.isFresh ? node.hasLease : node.state === "paused" ? node.leaseMillis > 0 : node.member?.liveness === "alive");

function describeSide(side, isCut) {
  const holders = side.filter(holdsLease);
  const [one, title] = [side.length === 1, `${listNames(side)}${isCut && side[0].cutOff ? ", beyond the cut" : ""}`];
  const [tone, text] = !holders.length
    ? ["bad", "No lease, so no entity runs there."]
    : holders.length < side.length
      ? ["doubt", `Only ${listNames(holders)} may run entities.`]
      : ["good", one ? "Has its lease, and runs entities." : "Have leases, and run entities."];
  return createElement("li", `note ${tone}`, createElement("b", "", title), text);
}

/** The page keeps the latest decision, because the node that made it may be the next to go. */
function noteDecisions({ name, reading }) {
  for (const { ground, victims, sentence } of reading.membership.decisions) {
    const key = victims.join();
    if (!seen.has(key)) {
      seen.add(key);
      const names = listNames(victims.map((run) => styleOf(run.split("#")[0])));
      latest = { victims, text: SENTENCES[ground]?.(name, names) ?? sentence };
    }
  }
}
