// The Visits panel: the live counter, the node that runs it, and the launcher's tally of the bots' clicks.
import { keepPolling, post, sleep } from "./sources.js";

const RETRY_MILLIS = 250;
const GIVE_UP_MILLIS = 60000;

const waitingKeys = []; // The idempotency keys of the visitor's unconfirmed clicks, oldest first.
let servingOrigin = null;
let highestTotal = 0;
let lastOwner = "";

/** Returns the counter's owner as a node sees it, or "" if the node cannot add a visit at the moment. */
export const visitsOwnerOf = ({ hasLease, reading: { state: { visits } } }) => (hasLease && visits.answering ? visits.owner : "");

/** Draws the counter as the first observer sees it, and returns the name of its owner, or "" while it moves. */
export function showVisits({ nodes, observers }, launcher) {
  const serving = observers[0];
  const owner = serving && nodes.find((node) => node.name === visitsOwnerOf(serving) && !node.hasEnded);
  withTone(owner?.color ?? "var(--doubt)", element("visits-foot")).dataset.state = owner ? "settled" : "moving";
  setText("visits-foot", owner ? `Lives on ${owner.name}` : serving ? "Moving to another node…" : "No node replies");
  if (serving) {
    // Nodes report only stored totals, so the highest stays true when the node that reported it is gone.
    highestTotal = Math.max(highestTotal, ...observers.map((node) => node.reading.state.visits.total));
    setText("visits", formatNumber(highestTotal));
  }
  servingOrigin = owner && serving.reading.origin;
  setText("visits-waiting", waitingKeys.length && !owner ? `${formatCount(waitingKeys.length, "click")} of yours will count when Visits is back.` : "");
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
  if (waitingKeys.push(crypto.getRandomValues(new Uint32Array(4)).join("-")) === 1) {
    await keepPolling(sendWaitingClicks);
  }
}

/** Repeats each click with its key, through any node, so it counts once. One at a time leaves connections for polls. */
async function sendWaitingClicks() {
  let deadline = Date.now() + GIVE_UP_MILLIS;
  while (waitingKeys.length) {
    if (servingOrigin && (await post(`${servingOrigin}/api/visits?key=${waitingKeys[0]}`).then(() => true, () => false))) {
      waitingKeys.shift();
      deadline = Date.now() + GIVE_UP_MILLIS;
    } else if (Date.now() < deadline) {
      await sleep(RETRY_MILLIS);
    } else {
      throw new Error(`Visits was unavailable for a minute, and has not confirmed ${formatCount(waitingKeys.splice(0).length, "click")} of yours.`);
    }
  }
}
