// The Visits panel: the live counter, the node that runs it, and the launcher's tally of the bots' clicks.
import { post } from "./sources.js";

let serving = null;
let lastOwner = "";

/** Returns the counter's owner as a node sees it, or "" if the node cannot add a visit at the moment. */
export const visitsOwnerOf = ({ hasLease, reading: { state: { visits } } }) => (hasLease && visits.answering ? visits.owner : "");

/** Draws the counter as the first observer sees it, and returns the name of its owner, or "" while it moves. */
export function showVisits({ nodes, observers }, launcher) {
  serving = observers[0];
  const owner = serving && nodes.find((node) => node.name === visitsOwnerOf(serving) && !node.hasEnded);
  withTone(owner?.color ?? "var(--doubt)", element("visits-foot")).dataset.state = owner ? "settled" : "moving";
  setText("visits-foot", owner ? `Lives on ${owner.name}` : serving ? "Moving to another node…" : "No node replies");
  if (serving) {
    setText("visits", formatNumber(Math.max(...observers.map((node) => node.reading.state.visits.total))));
  }
  if (owner && owner.name !== lastOwner) {
    setText("visits-move", lastOwner && `moved from ${lastOwner}`);
    lastOwner = owner.name;
  }
  element("visits-move").hidden = !owner;
  const { sent, acknowledged, lost } = launcher?.visits ?? {};
  setAttributes(element("tally"), { class: `note ${lost ? "bad" : "good"}` });
  setText("tally", sent ? `Bots: ${formatNumber(acknowledged)} acknowledged, ${sent - acknowledged} waiting, ${lost} lost` : "");
  return owner?.name ?? "";
}

export async function addVisit() {
  if (!serving) {
    throw new Error("No node replies at the moment.");
  }
  await post(`${serving.reading.origin}/api/visits?key=${crypto.getRandomValues(new Uint32Array(4)).join("-")}`);
}
