// Renders the cluster-wide report of the application's views.
"use strict";

function watchEntityViews(signal) {
  watchReport("views", signal, showEntityViews);
}

function showEntityViews({ total, views, missing }) {
  revealPanel("views", total);
  countProblems("views", views.filter((view) => view.problems.length).length);
  setChildren("views", views.map(toViewRow));
  setChildren("views-problems", views.filter((view) => view.problems.length).map(toViewProblemRow));
  showCompleteness("views", missing, total > views.length ? `and ${formatNumber(total - views.length)} more` : "", formatNumber(total));
}

function toViewRow({ name, type, state, lagMillis, failedEntities, worker, problems }) {
  const tone = problems.length ? "bad" : state === "ready" ? "good" : "doubt";
  const row = tableRow(createElement("span", "dot", `${name} `, createElement("small", "", type)), [
    state,
    formatDuration(lagMillis),
    failedEntities === null ? "–" : formatNumber(failedEntities),
    worker ?? "none",
  ]);
  row.className = tone;
  return row;
}

function toViewProblemRow({ name, failedEntities, problems, failure }) {
  const command = failedEntities ? `muster ctl views failures ${name.startsWith("-") ? "-- " : ""}${name}` : "muster ctl views";
  return createElement(
    "li",
    "",
    createElement("span", "", `${name} ${problems.join(", and ")}`),
    createElement("small", "", "Run ", createElement("code", "", command)),
    ...(failure ? [createElement("span", "reason", failure)] : []),
  );
}
