// Renders the cluster-wide report of subscribers, gaps and the most popular sources.
"use strict";

const SUBSCRIBER_LABELS = { watch: "Watches", events: "Entity events", topic: "Topics" };

function watchSubscriptions(signal) {
  watchReport("subscriptions", signal, showSubscriptions);
}

function showSubscriptions({ subscribers, gaps, failedPolls, sources, missing }) {
  const sum = (counts) => Object.values(counts).reduce((total, count) => total + count, 0);
  const reasons = Object.entries(gaps)
    .filter(([, count]) => count)
    .map(([reason, count]) => `${formatNumber(count)} ${reason.replace("_", " ")}`);
  const facts = [
    ...Object.entries(SUBSCRIBER_LABELS).map(([kind, label]) => [label, formatCount(subscribers[kind] ?? 0, "subscriber")]),
    ["Gaps", reasons.join(", ") || "0"],
    ["Failed polls", formatNumber(failedPolls)],
  ];
  const toFact = ([label, value]) => createElement("div", "", createElement("dt", "", label), createElement("dd", "", value));
  revealPanel("subscriptions", sum(subscribers) || sum(gaps) || failedPolls);
  setChildren("subscriptions-facts", facts.map(toFact));
  setChildren("subscriptions", sources.map(toSourceRow));
  showCompleteness("subscriptions", missing, "", formatCount(sum(subscribers), "subscriber"));
}

function toSourceRow({ kind, type, id, subscribers, isFailing, failure }) {
  const subject = { watch: `Watch of ${type}`, events: `Events of ${type}`, topic: "Topic" }[kind] ?? type;
  const name = id === null ? createElement("small", "", kind === "topic" ? "name hidden" : "id hidden") : createId(id);
  return createElement(
    "li",
    "",
    createElement("span", "", `${subject} `, name),
    createElement("span", "", formatNumber(subscribers)),
    ...(isFailing ? [createElement("small", "bad", failure ? `Retrying: ${failure}` : "Retrying")] : []),
  );
}
