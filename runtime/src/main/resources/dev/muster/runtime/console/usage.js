// Renders the reports that only an open tab requests: the shards of each member, and the use of memory and time.
"use strict";

const MAX_USAGE_ROWS = 30;

let openTabSubscription = new AbortController();

function watchOpenTab() {
  openTabSubscription.abort();
  openTabSubscription = new AbortController();
  const watchers = { shards: showShards, memory: showMemory, slow: showSlow };
  for (const [name, show] of Object.entries(watchers)) {
    if (document.hidden || element(`${name}-panel`).parentNode.hidden) {
      forgetReport(name);
    } else {
      watchReport(name, openTabSubscription.signal, show);
    }
  }
}

function showMemory(report) {
  showUsage(
    "memory",
    report,
    (row) => [formatNumber(row.entities), formatBytes(row.bytes)],
    (entity) => [formatBytes(entity.bytes)],
    "No entity is in memory.",
  );
}

function showSlow(report) {
  showUsage(
    "slow",
    report,
    (row) => [`${formatNumber(row.perSecond)}/s`, ...[row.queuedMillis, row.handlerMillis, row.storeMillis].map(formatDuration)],
    (entity) => [formatNumber(entity.queued), ...[entity.handlerPercent, entity.storePercent].map((percent) => `${formatNumber(percent)} %`)],
    "No entity had work during the sampled second.",
  );
}

function showUsage(name, { rows, entities, missing, omitted }, figuresOfType, figuresOfEntity, noteIfEmpty) {
  const describe = ({ type, id, member }) =>
    createElement("span", "", `${type} `, id === undefined ? "" : createId(id), createElement("small", "place", member));
  setChildren(name, rows.slice(0, MAX_USAGE_ROWS).map((row) => tableRow(describe(row), figuresOfType(row))));
  setChildren(`${name}-entities`, entities.map((entity) => tableRow(describe(entity), figuresOfEntity(entity))));
  element(`${name}-entities`).parentNode.hidden = entities.length === 0;
  const unlisted = omitted + Math.max(0, rows.length - MAX_USAGE_ROWS);
  const notes = [unlisted && `${formatCount(unlisted, "more row")} not shown.`, !token && "Single entities need the token."];
  showCompleteness(name, missing.map(({ member }) => member), rows.length ? notes.filter(Boolean).join(" ") : noteIfEmpty);
}
