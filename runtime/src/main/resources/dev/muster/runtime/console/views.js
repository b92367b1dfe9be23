// What the page shows of the document that the node sends.
"use strict";

const TREND_POINTS = 60;
const OWNER_TONES = 6;
const OLD_MILLIS = 5000;

let shown = null;
let trends = {};

function show(state) {
  const before = shown?.cluster.run === state.cluster.run ? shown.cluster : null;
  if (before && state.cluster.tickMillis < before.tickMillis) {
    return; // a stream begins with the last document that it has sent to anybody
  }
  shown = state;
  showNode(state.cluster);
  showFigures(state, before);
  showMembers(state.cluster);
  showShards(state.shards, state.cluster);
  showEntities(state.entities, state.cluster);
  showHandOffs(state.entities, state.cluster);
  showPresence(state.presence, state.cluster);
  showHistory(state.cluster);
}

/** At once, and also while the node is lost. */
function hideUserData() {
  ["hot", "topics", "timeline"].forEach((id) => fill(id, []));
}

/** What is expensive to count is counted less often. */
function age(part, cluster, scope) {
  const millis = cluster.at - part.at;
  return millis < OLD_MILLIS ? scope : `${scope}, ${number(Math.round(millis / 1000))} s ago`;
}

function showNode(cluster) {
  document.title = `${cluster.name} · ${cluster.self.address} · Muster console`;
  write("cluster", cluster.name);
  write("node", `from ${cluster.self.address}`);
  fill("faults", cluster.faults.map((fault) => make("p", "", `This node is not ready: ${fault.detail} (${fault.check}).`)));
  element("faults").hidden = cluster.faults.length === 0;
}

function showFigures({ cluster, entities }, before) {
  const totals = cluster.totals;
  write("reachable", `${number(totals.reachable)} of ${number(totals.members)}`);
  element("reachable").classList.toggle("bad", totals.reachable < totals.members);
  write("entities", number(totals.entities));
  if (!before) {
    trends = { messages: [], writes: [], errors: [] };
    write("messages", number(entities.perSecond));
  } else if (cluster.tickMillis > before.tickMillis) {
    const seconds = (cluster.tickMillis - before.tickMillis) / 1000;
    showRate("messages", entities.perSecond);
    showRate("writes", (totals.writes - before.totals.writes) / seconds);
    showRate("errors", (totals.errors - before.totals.errors) / seconds);
    element("errors").classList.toggle("bad", totals.errors > before.totals.errors);
  }
}

function showRate(name, perSecond) {
  trends[name] = [...trends[name], perSecond].slice(-TREND_POINTS);
  write(name, number(perSecond));
  fill(`${name}-trend`, [trend(trends[name])]);
}

function showMembers({ members, self, totals }) {
  fill("members", members.map((member) => {
    const [tone, word] = condition(member);
    const details = [...(member.self ? aboutSelf(self) : aboutLink(member)), ...member.roles.filter((role) => role !== "dc-default")];
    return make("li", tone, make("span", "dot", member.address), make("span", "state", word), make("small", "", details.join(" · ")));
  }));
  const unlisted = totals.members - members.length;
  write("members-more", unlisted ? `and ${counted(unlisted, "further member")}` : "");
}

function condition(member) {
  if (member.status === "down") {
    return ["bad", "down"];
  } else if (!member.reachable || member.liveness === "unreachable") {
    return ["bad", "unreachable"];
  } else if (member.liveness === "suspect") {
    return ["doubt", "suspect"];
  } else if (member.link === "down") {
    return ["doubt", "link down"];
  }
  return [member.status === "up" ? "good" : "doubt", member.status];
}

function aboutSelf(self) {
  return [
    "this node",
    self.hasLease ? "has its lease" : "has no lease",
    ...(self.isolated ? ["hears nobody"] : []),
    ...(self.localHealth ? [`distrusts its timing, ${self.localHealth} of 8`] : []),
  ];
}

function aboutLink(member) {
  if (!member.link) {
    return ["not probed yet"];
  }
  const direct = member.link === "up" ? "link up" : "only others reach it";
  return [
    member.liveness === "alive" ? direct : "does not answer",
    `round trip p99 ${duration(member.roundTripMillis)}`,
    `suspicion ${member.suspicion.toFixed(1)}`,
  ];
}

function showShards(part, cluster) {
  const addresses = cluster.members.map((member) => member.address);
  const toneOf = (address, index) => `owner-${addresses.length <= OWNER_TONES && addresses.includes(address) ? addresses.indexOf(address) : index}`;
  write("shards-age", age(part, cluster, "in the cluster"));
  write("shards-more", part.unlisted ? `and ${counted(part.unlisted, "further type")}` : "");
  fill("shards", part.types.map((type) => {
    const placed = type.owners.reduce((sum, owner) => sum + owner.shards, type.otherShards);
    const shares = [
      ...type.owners.map((owner, index) => ({ tone: toneOf(owner.address, index), size: owner.shards, name: owner.address })),
      { tone: "others", size: type.otherShards, name: counted(type.otherOwners, "further member") },
      { tone: "unknown", size: part.shards - placed, name: type.known ? "not in use yet" : "owner not known" },
    ].filter((share) => share.size > 0);
    const legend = shares.map((share) => make("span", `dot ${share.tone}`, `${share.name} `, make("b", "", number(share.size))));
    return make("li", "", make("span", "", type.name), make("small", "", counted(part.shards, "shard")), bar(shares), make("p", "legend", ...legend));
  }));
}

function showEntities(part, cluster) {
  ["rates-age", "hot-age"].forEach((id) => write(id, age(part, cluster, "on this node")));
  fill("rates", part.rates.map((rate) => {
    const name = make("th", "", rate.type);
    name.scope = "row";
    const asks = cluster.latencies[rate.type];
    const figures = [number(rate.entities), `${number(rate.perSecond)}/s`, duration(asks?.medianMillis), duration(asks?.p99Millis)];
    return make("tr", "", name, ...figures.map((figure) => make("td", "", figure)));
  }));
  fill("hot", part.hot.map((entity) => make(
    "li", "",
    make("span", "", `${entity.type} `, entity.id === null ? make("small", "", "id hidden") : make("code", "", entity.id)),
    make("span", "", `${number(entity.perSecond)}/s`),
  )));
}

function showHandOffs(part, cluster) {
  const held = cluster.totals.held;
  write("held", held ? `${counted(held, "message")} waiting for an owner` : age(part, cluster, "from this node"));
  fill("hand-offs", part.handOffs.map((shard) => make(
    "li", "",
    make("span", "", `${shard.type}, shard ${shard.shard}`),
    make("span", "", duration(shard.handingOffMillis)),
    make("small", "", shard.awaited.length ? `waits for ${shard.awaited.join(", ")}` : `${number(shard.entities)} in memory`),
  )));
  const unlisted = part.handingOff - part.handOffs.length;
  write("hand-offs-more", unlisted ? `and ${counted(unlisted, "further shard")}` : "");
}

function showPresence(part, cluster) {
  write("presence-age", age(part, cluster, "in the cluster"));
  write("present", part.sessions ? `${counted(part.sessions, "session")} in ${counted(part.topics, "topic")}` : "");
  fill("topics", part.largest.map((topic) => {
    const keys = topic.keys.flatMap((key, index) => [index ? ", " : "", make("code", "", key)]);
    const more = topic.keys.length ? " and more" : "too many to name";
    return make("li", "", make("code", "", topic.name), make("span", "", number(topic.sessions)), make("small", "", ...keys, topic.hasMoreKeys ? more : ""));
  }));
}

function showHistory({ decisions, timeline }) {
  fill("decisions", decisions.map((sentence) => make("li", "", make("span", "", sentence))).reverse());
  write("withheld", timeline.withheld ? `${counted(timeline.withheld, "event")} of the application hidden` : "newest first");
  fill("timeline", timeline.events.map((event) => {
    const time = make("time", "", clock(event.at));
    time.dateTime = new Date(event.at).toISOString();
    time.title = time.dateTime;
    return make("li", "", time, make("span", "", event.text));
  }).reverse());
}
