// The sharding panel: the hash ring of the counters, and the one counter that the visitor can increment.
import { styleOf } from "./model.js";
import { post } from "./sources.js";

const ring = new Ring(element("ring"));
let serving = null;

/** Draws the allocation that the first observer has, and returns { moved, orphans, sharesByName }. */
export function showSharding({ nodes, observers }) {
  serving = observers[0];
  showVisits(serving?.reading.state.visits);
  const allocation = serving?.reading.ring;
  if (!allocation) {
    setText("ring-note", serving ? "" : "No node replies, so this is the last known ring.");
    return { moved: 0, orphans: 0, sharesByName: new Map() };
  }
  const hosts = allocation.owners.map((address) => nodes.find((node) => node.address === address));
  const entities = allocation.ownerOfShard.map((owner, shard) => (hosts[owner]?.hasLease && hosts[owner].reading.ring?.entities[shard]) || 0);
  const moved = ring.show(allocation, entities, serving.reading.membership.members, styleOf);
  const total = `${formatNumber(entities.reduce((sum, count) => sum + count, 0))} entities (dots) are running.`;
  const stayed = `The marked shards moved, and the other ${formatNumber(entities.length - moved)} stayed.`;
  setText("ring-note", `${total} ${moved ? stayed : "Each hashes to a shard, and each shard has one owner."}`);
  const sharesByName = new Map(hosts.map((host, index) => [host?.name, allocation.ownerOfShard.filter((owner) => owner === index).length]));
  return { moved, orphans: allocation.ownerOfShard.filter((owner) => !hosts[owner]?.hasLease).length, sharesByName };
}

function showVisits(visits) {
  const isSettled = visits?.answering && visits.owner;
  element("visits-foot").dataset.state = isSettled ? "settled" : "moving";
  setText("visits-foot", isSettled ? `Lives on ${visits.owner}` : visits ? "Moving to another node…" : "No node replies");
  if (visits) {
    setText("visits", `${visits.total}`);
  }
}

export async function addVisit() {
  if (!serving) {
    throw new Error("No node replies at the moment.");
  }
  await post(`${serving.reading.origin}/api/visits?key=${crypto.getRandomValues(new Uint32Array(4)).join("-")}`);
}
