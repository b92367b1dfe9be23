// Renders the cluster-wide report of the application's sources.
"use strict";

function watchSources(signal) {
  watchReport("sources", signal, showSources);
}

function showSources({ sources, missing = [] }) {
  const troubled = sources.filter((source) => source.paused || source.problems.length);
  revealPanel("sources", sources.length);
  countProblems("sources", troubled.length);
  setChildren("sources", sources.map(toIntakeRow));
  setChildren("sources-problems", troubled.map(toIntakeProblemRow));
  showCompleteness("sources", missing, "", formatNumber(sources.length));
}

function toIntakeRow({ name, paused, lag, partitions, problems }) {
  const row = tableRow(createElement("span", "dot", name), [
    paused ? "paused" : problems.length ? "needs attention" : partitions ? "reading" : "starting",
    lag === null ? "unknown" : formatNumber(lag),
    formatNumber(partitions),
  ]);
  row.className = problems.length ? "bad" : paused || lag === null ? "doubt" : "good";
  return row;
}

function toIntakeProblemRow({ name, paused, problems, reason }) {
  return createElement(
    "li",
    problems.length ? "" : "doubt",
    createElement("span", "", `${name} ${[...(paused ? ["is paused"] : []), ...problems].join(", and ")}`),
    createElement("small", "", "Run ", createElement("code", "", "muster ctl sources")),
    ...(reason ? [createElement("span", "reason", reason)] : []),
  );
}
