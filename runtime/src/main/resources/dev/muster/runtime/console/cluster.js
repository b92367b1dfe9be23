// Feeds the picture, the trends and the ring of the cluster tab. It asks for data only while that tab is open.
"use strict";

const PICTURE_POLL_MILLIS = 500;
const MAX_TRENDS = 6;
const MAX_NODES_WITHOUT_CENTER = 8;

const picture = new ClusterPicture(element("picture"));
const leaseTrend = new Trend();
const suspicionTrends = new Map();
const numbers = new Map(); // Each member keeps its number, and thus its color, for as long as it is listed.
let ring = new Ring(element("ring"));
let pictureSubscription = new AbortController();

function watchPicture() {
  pictureSubscription.abort();
  pictureSubscription = new AbortController();
  if (!document.hidden && !element("cluster-tab").hidden) {
    const query = new URLSearchParams({ type: element("ring-type").value });
    poll(`picture?${query}`, PICTURE_POLL_MILLIS, pictureSubscription.signal, showPicture, () => {}); // The page reports a lost node.
  }
}

function showRingTypes(names) {
  const select = element("ring-type");
  const selected = select.value;
  element("ring-panel").hidden = names.length === 0;
  setChildren("ring-type", names.map((name) => new Option(name, name)));
  if (select.value !== selected) {
    resetRing();
  }
}

function resetRing() {
  element("ring").replaceChildren();
  ring = new Ring(element("ring"));
  watchPicture();
}

function numberMembers(addresses) {
  [...numbers.keys()].filter((address) => !addresses.includes(address)).forEach((address) => numbers.delete(address));
  for (const address of addresses.filter((candidate) => !numbers.has(candidate))) {
    const taken = new Set(numbers.values());
    numbers.set(address, addresses.findIndex((_, number) => !taken.has(number)));
  }
}

const styleOf = (address) =>
  numbers.has(address) ? { name: `${numbers.get(address) + 1}: ${address}`, color: ownerColor(numbers.get(address)) } : { name: address, color: "var(--soft)" };

function showPicture({ membership, ring: allocation }) {
  const { members, leaseMillis, threshold } = membership;
  numberMembers(members.map((member) => member.address));
  const lease = leaseTrend.addLease(leaseMillis);
  const nodes = members.map((member) => {
    const [tone, status] = member.self && leaseMillis === 0 ? ["bad", "no lease"] : memberCondition(member);
    return {
      address: member.address,
      ...styleOf(member.address),
      label: `${numbers.get(member.address) + 1}`,
      tone: tone === "good" ? "" : tone,
      caption: tone !== "good" ? status : member.self ? "this node" : "",
      isBeyondCut: !member.self && status === "unreachable",
      isCenter: member.self && members.length > MAX_NODES_WITHOUT_CENTER,
      lease: member.self ? lease : 0,
    };
  });
  picture.show(nodes.sort((a, b) => a.label - b.label), linksOf(membership), "no reply");
  picture.showProbes(membership);
  showTrends(members.filter((member) => member.link), threshold, leaseMillis !== null);
  if (allocation) {
    ring.show(allocation, allocation.entities, members, styleOf);
  }
}

function showTrends(peers, threshold, hasLeases) {
  [...suspicionTrends.keys()].filter((address) => !numbers.has(address)).forEach((address) => suspicionTrends.delete(address));
  for (const peer of peers) {
    (suspicionTrends.get(peer.address) ?? suspicionTrends.set(peer.address, new Trend()).get(peer.address)).addSuspicion(peer, threshold);
  }
  const isHealthy = (peer) => memberStatus(peer)[0] === "good";
  const shown = peers.length > MAX_TRENDS ? [...peers].sort((a, b) => isHealthy(a) - isHealthy(b)).slice(0, MAX_TRENDS) : peers;
  const rows = [...(hasLeases ? [["This node’s lease", leaseTrend]] : []), ...shown.map(({ address }) => [styleOf(address).name, suspicionTrends.get(address)])];
  updateKeyed(element("trends"), rows, ([name]) => name, ([name]) => createElement("li", "", createElement("small", "", name)), (row, [, trend]) => {
    if (trend.element.parentNode !== row) {
      row.replaceChildren(row.firstChild, trend.element);
    }
  });
}

element("ring-type").addEventListener("change", resetRing);
