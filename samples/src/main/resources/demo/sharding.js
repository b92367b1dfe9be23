// The sharding panel: the hash ring of the counters.
import { styleOf } from "./model.js";

const ring = new Ring(element("ring"));

/** Draws the allocation that the first observer has, and returns { moved, orphans, sharesByName }. */
export function showSharding({ nodes, observers }) {
  const serving = observers[0];
  const allocation = serving?.reading.ring;
  if (!allocation) {
    setText("ring-note", serving ? "" : "No node replies, so this is the last known ring.");
    return { moved: 0, orphans: 0, sharesByName: new Map() };
  }
  const hosts = allocation.owners.map((address) => nodes.find((node) => node.address === address));
  const entities = allocation.ownerOfShard.map((owner, shard) => (hosts[owner]?.hasLease && hosts[owner].reading.ring?.entities[shard]) || 0);
  const idle = allocation.owners.filter((_, index) => !hosts[index] || hosts[index].hasEnded || hosts[index].leaseMillis === 0);
  const styleOfOwner = (address) => (idle.includes(address) ? { name: `${styleOf(address).name} (no lease)`, color: "var(--line)" } : styleOf(address));
  const moved = ring.show(allocation, entities, serving.reading.membership.members, styleOfOwner);
  const total = `${formatNumber(entities.reduce((sum, count) => sum + count, 0))} entities (dots) are running.`;
  const used = allocation.ownerOfShard.filter((owner) => owner >= 0); // A shard that nothing uses may never get an owner.
  const stayed = `The marked shards moved, and the other ${formatNumber(used.length - moved)} stayed.`;
  setText("ring-note", `${total} ${idle.length ? "The shards of a node without a lease wait for an owner." : moved ? stayed : ""}`);
  const sharesByName = new Map(hosts.map((host, index) => [host?.name, allocation.ownerOfShard.filter((owner) => owner === index).length]));
  return { moved, orphans: used.filter((owner) => !hosts[owner]?.hasLease).length, sharesByName };
}
