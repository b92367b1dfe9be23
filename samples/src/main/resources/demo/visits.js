// The Visits panel: the live counter, the node that runs it, and the launcher's tally of the bots' clicks.
import { isLauncherLost, keepPolling, post, sleep } from "./sources.js";

const RETRY_MILLIS = 250;

const waitingKeys = loadWaitingKeys(); // The idempotency keys of the visitor's unconfirmed clicks, oldest first.
let servingOrigin = null;
let isRetrying = false;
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
  const fate = isLauncherLost ? "got no confirmation" : "will count when Visits is back";
  setText("visits-waiting", waitingKeys.length && (!owner || isRetrying) ? `${formatCount(waitingKeys.length, "click")} of yours ${fate}.` : "");
  element("add-visit").disabled = isLauncherLost && !serving;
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

export function addVisit() {
  waitingKeys.push(crypto.getRandomValues(new Uint32Array(4)).join("-"));
  saveWaitingKeys();
  if (waitingKeys.length === 1) {
    keepPolling(sendWaitingClicks);
  }
}

/** Repeats each click with its key, through any node, so it counts once. One at a time leaves connections for polls. */
async function sendWaitingClicks() {
  while (waitingKeys.length) {
    isRetrying = !servingOrigin || (await post(`${servingOrigin}/api/visits?key=${waitingKeys[0]}`).then(() => false, () => true));
    if (isRetrying) {
      await sleep(RETRY_MILLIS);
    } else {
      waitingKeys.shift();
      saveWaitingKeys();
    }
  }
}

function saveWaitingKeys() {
  try {
    sessionStorage.setItem("clicks", JSON.stringify(waitingKeys));
  } catch {
    // Without storage, the clicks last only until a reload.
  }
}

function loadWaitingKeys() {
  try {
    return JSON.parse(sessionStorage.getItem("clicks")) ?? [];
  } catch {
    return [];
  }
}

keepPolling(sendWaitingClicks);
