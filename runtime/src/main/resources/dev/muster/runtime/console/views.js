// Renders the state document that the node sends.
"use strict";

const TREND_POINTS = 60;
const PANEL_BY_FEATURE = { workflows: "stuck-workflows", consumers: "stalled-consumers" };
const STALE_MILLIS = 5000;

let lastState = null;
let trends = {};
let readiness = { unready: [], missing: [] };

function showState(state) {
  const before = lastState?.cluster.run === state.cluster.run ? lastState.cluster : null;
  if (before && state.cluster.tickMillis < before.tickMillis) {
    return; // A new stream starts with the last broadcast document, which may be older than the one shown.
  }
  if (lastState && !before) {
    reloadWorkflowTypes();
  }
  if (lastState && describeMembership(lastState.cluster) !== describeMembership(state.cluster)) {
    membersChangedMillis = performance.now();
  }
  hasJoined = state.cluster.members.length > 0 || (hasJoined && Boolean(before)); // A removed node may have no members either.
  lastState = state;
  state.cluster.features?.forEach((feature) => revealPanel(PANEL_BY_FEATURE[feature], true));
  showNode(state.cluster);
  showFigures(state, before);
  numberMembers(state.cluster.members.map((member) => member.address));
  showRingTypes(state.cluster.types ?? []);
  showLookups(state.cluster.types ?? []);
  showMembers(state.cluster);
  showEntities(state.entities, state.cluster);
  showBudget(state.cluster.overload);
  showHandOffs(state.entities, state.cluster);
  showPresence(state.presence, state.cluster);
  showHistory(state.cluster);
}

const describeMembership = ({ run, totals, members }) =>
  [run, totals.members, ...members.map(({ uid, status, reachable }) => [uid, status, reachable]).sort()].join();

/** Removes user data from the page immediately, even while the node is unreachable. */
function hideUserData() {
  ["hot", "memory-entities", "slow-entities", "subscriptions", "topics", "timeline", "views-problems", "sources-problems"].forEach((id) =>
    setChildren(id, []),
  );
  hideProblems();
  hideWorkflows();
  hideLookups();
}

/** Appends the age of stale data to `scope`. The node refreshes expensive statistics less often. */
function scopeWithAge(part, cluster, scope) {
  const millis = cluster.at - part.at;
  return millis < STALE_MILLIS ? scope : `${scope}, ${formatNumber(Math.round(millis / 1000))} s ago`;
}

function showNode(cluster) {
  document.title = `${cluster.name} · ${cluster.self.address} · Muster console`;
  setText("cluster", cluster.name);
  setText("node", `from ${cluster.self.address}`);
  setChildren(
    "faults",
    cluster.faults.map((fault) => createElement("p", "", `This node is not ready: ${fault.detail} (${fault.check}).`)),
  );
  element("faults").hidden = cluster.faults.length === 0;
}

function showFigures({ cluster, entities }, before) {
  const totals = cluster.totals;
  setText("reachable", hasJoined ? `${formatNumber(totals.reachable)} of ${formatNumber(totals.members)}` : "Not joined yet");
  element("reachable").classList.toggle("bad", totals.reachable < totals.members);
  setText("entities", formatNumber(entities.entities ?? totals.entities));
  if (!before) {
    trends = { messages: [], writes: [], errors: [] };
    setText("messages", formatNumber(entities.perSecond));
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
  setText(name, formatNumber(perSecond));
  setChildren(`${name}-trend`, [sparkline(trends[name])]);
}

function showReadiness(report) {
  readiness = report;
  showCompleteness("readiness", report.missing, "");
  if (lastState) {
    showMembers(lastState.cluster);
  }
}

/** Adds what a member reports about itself to what this node's probes show. */
function memberCondition(member) {
  const probed = memberStatus(member);
  const own = lastState && { hasLease: lastState.cluster.self.hasLease, faults: lastState.cluster.faults };
  const reported = member.self ? own : readiness.unready.find(({ address }) => address === member.address);
  if (probed[0] !== "good") {
    return probed;
  } else if (reported && !reported.hasLease) {
    return ["bad", "no lease"];
  } else if (reported?.faults.length) {
    return ["doubt", "not ready"];
  }
  return !member.self && readiness.missing.includes(member.address) ? ["doubt", "no report"] : probed;
}

/** Warns on every tab. The probes notice a silent member sooner than a report does, so they mark the reports too. */
function showWarning({ members, self }) {
  const describe = (list) => truncate(list.map((member) => `${member.address} (${memberCondition(member)[1]})`).join(", "));
  const unhealthy = members.filter((member) => memberCondition(member)[0] !== "good");
  const silent = members.filter((member) => memberStatus(member)[0] === "bad" || member.liveness === "suspect");
  const count = `${formatCount(unhealthy.length, "member")} ${unhealthy.length === 1 ? "is" : "are"}`;
  setText("warning", unhealthy.length ? `${count} not healthy: ${describe(unhealthy)}.` : "");
  element("warning").hidden = unhealthy.length === 0;
  countProblems("members", unhealthy.length);
  const isOutside = !self.hasLease || !members.some((member) => member.self);
  clusterDoubt = silent.length ? `no contact with ${describe(silent)}` : isOutside ? "this node may be cut off from the cluster" : "";
  judgeReports();
}

function showMembers({ members, self, totals }) {
  showWarning({ members, self });
  setChildren(
    "members",
    members.map((member) => {
      const [tone, label] = memberCondition(member);
      const details = [
        ...(member.self ? describeSelf(self) : describeLink(member)),
        ...(member.self ? [] : (readiness.unready.find(({ address }) => address === member.address)?.faults ?? [])),
        ...member.roles.filter((role) => role !== "dc-default"),
      ];
      return createElement(
        "li",
        tone,
        createElement("span", "dot", styleOf(member.address).name),
        createElement("span", "state", label),
        createElement("small", "", details.join(" · ")),
      );
    }),
  );
  const unlisted = totals.members - members.length;
  setText("members-more", unlisted ? `and ${formatCount(unlisted, "more member")}` : "");
}

function memberStatus(member) {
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

function describeSelf(self) {
  return [
    "this node",
    self.hasLease ? "holds its lease" : "has no lease",
    ...(self.isolated ? ["isolated"] : []),
    ...(self.localHealth ? [`local health degraded, ${self.localHealth} of 8`] : []),
  ];
}

function describeLink(member) {
  if (!member.link) {
    return ["not probed yet"];
  }
  const direct = member.link === "up" ? "link up" : "reachable only indirectly";
  return [
    member.liveness === "alive" ? direct : "not responding",
    `round trip p99 ${formatDuration(member.roundTripMillis)}`,
    `suspicion ${member.suspicion.toFixed(1)}`,
  ];
}

function showShards(part) {
  const unlisted = part.unlisted ? `and ${formatCount(part.unlisted, "more type")}` : "";
  showCompleteness("shards", part.missing, part.types.length ? unlisted : "This node has no entity types.");
  setChildren(
    "shards",
    part.types.map((type) => {
      const placed = type.owners.reduce((sum, owner) => sum + owner.shards, type.otherShards);
      const shares = [
        ...type.owners.map((owner) => ({ color: styleOf(owner.address).color, size: owner.shards, name: owner.address })),
        { color: "var(--soft)", size: type.otherShards, name: formatCount(type.otherOwners, "other member") },
        { color: "var(--line)", size: part.shards - placed, name: part.missing.length ? "unknown" : "not started" },
      ].filter((share) => share.size > 0);
      const legend = shares.map((share) =>
        withTone(share.color, createElement("span", "dot", `${share.name} `, createElement("b", "", formatNumber(share.size)))),
      );
      return createElement(
        "li",
        "",
        createElement("span", "", type.name),
        createElement("small", "", formatCount(part.shards, "shard")),
        stackedBar(shares),
        createElement("p", "legend", ...legend),
      );
    }),
  );
}

function showEntities(part, cluster) {
  ["rates-age", "hot-age"].forEach((id) => setText(id, scopeWithAge(part, cluster, "on this node")));
  setChildren(
    "rates",
    part.rates.map((rate) => {
      const asks = cluster.latencies[rate.type];
      const figures = [
        formatNumber(rate.entities),
        `${formatNumber(rate.perSecond)}/s`,
        formatDuration(asks?.medianMillis),
        formatDuration(asks?.p99Millis),
      ];
      return tableRow(rate.type, figures);
    }),
  );
  setChildren(
    "hot",
    part.hot.map((entity) =>
      createElement(
        "li",
        "",
        createElement(
          "span",
          "",
          `${entity.type} `,
          entity.id === null ? createElement("small", "", "id hidden") : createId(entity.id),
        ),
        createElement("span", "", `${formatNumber(entity.perSecond)}/s`),
      ),
    ),
  );
}

function showBudget(overload) {
  const uses = Object.entries(overload.usedBytes);
  const used = uses.reduce((sum, [, bytes]) => sum + bytes, 0);
  setText("budget-total", `${formatBytes(used)} of ${formatBytes(overload.budgetBytes)} on this node`);
  setChildren(
    "budget",
    uses.map(([use, bytes]) => tableRow(use, [formatBytes(bytes), formatNumber(overload.refusals[use])])),
  );
  const counts = [
    [overload.droppedAsks, "ask", "dropped"],
    [overload.refusedLateAsks, "ask", "refused as late"],
    [overload.handedBackRequests, "request", "handed back"],
    [overload.senderPauses, "pause", "of other nodes"],
  ];
  setText(
    "budget-note",
    counts
      .filter(([count]) => count)
      .map(([count, noun, rest]) => `${formatCount(count, noun)} ${rest}`)
      .join(" · "),
  );
}

function showHandOffs(part, cluster) {
  const held = cluster.totals.held;
  countProblems("hand-offs", part.handOffs.filter((shard) => shard.handingOffMillis > STALE_MILLIS).length);
  setText(
    "held",
    held ? `${formatCount(held, "message")} waiting for an owner` : scopeWithAge(part, cluster, "from this node"),
  );
  setChildren(
    "hand-offs",
    part.handOffs.map((shard) =>
      createElement(
        "li",
        "",
        createElement("span", "", `${shard.type}, shard ${shard.shard}`),
        createElement("span", "", formatDuration(shard.handingOffMillis)),
        createElement(
          "small",
          "",
          shard.awaited.length
            ? `waiting for ${shard.awaited.join(", ")}`
            : `${formatNumber(shard.entities)} in memory`,
        ),
      ),
    ),
  );
  const unlisted = part.handingOff - part.handOffs.length;
  setText("hand-offs-more", unlisted ? `and ${formatCount(unlisted, "more shard")}` : "");
}

function showPresence(part, cluster) {
  revealPanel("presence", part.sessions);
  setText("presence-age", scopeWithAge(part, cluster, clusterDoubt ? "may be incomplete" : "in the cluster"));
  setText(
    "present",
    part.sessions ? `${formatCount(part.sessions, "session")} in ${formatCount(part.topics, "topic")}` : "",
  );
  setChildren(
    "topics",
    part.largest.map((topic) => {
      const keys = topic.keys.flatMap((key, index) => [index ? ", " : "", createId(key)]);
      const more = topic.keys.length ? " and more" : "too many to list";
      return createElement(
        "li",
        "",
        createId(topic.name),
        createElement("span", "", formatNumber(topic.sessions)),
        createElement("small", "", ...keys, topic.hasMoreKeys ? more : ""),
      );
    }),
  );
}

function showHistory({ decisions, timeline }) {
  setChildren(
    "decisions",
    decisions.map((sentence) => createElement("li", "", createElement("span", "", sentence))).reverse(),
  );
  setText(
    "withheld",
    timeline.withheld ? `${formatCount(timeline.withheld, "application event")} hidden` : "newest first",
  );
  setChildren(
    "timeline",
    timeline.events
      .map((event) => {
        const time = createElement("time", "", formatTime(event.at));
        time.dateTime = new Date(event.at).toISOString();
        time.title = time.dateTime;
        return createElement("li", "", time, createElement("span", "", event.text));
      })
      .reverse(),
  );
}
