// Renders the cluster-wide reports of stuck workflows, stalled consumers and overdue messages.
"use strict";

const PROBLEM_POLL_MILLIS = 2000;
const ALL_CLEAR_BY_REPORT = {
  "stuck-workflows": "No workflow is stuck.",
  "stalled-consumers": "No consumer is stalled.",
  "overdue-messages": "No message or reminder is overdue.",
};

function watchProblems(signal) {
  for (const name of Object.keys(ALL_CLEAR_BY_REPORT)) {
    watchReport(name, signal, (report) => showProblems(name, report));
  }
}

function watchReport(name, signal, show) {
  const showFailure = (failure) => showIncomplete(name, `Failed to update: ${describeFailure(failure)}.`);
  poll(name, PROBLEM_POLL_MILLIS, signal, show, showFailure);
}

function hideProblems() {
  for (const name of Object.keys(ALL_CLEAR_BY_REPORT)) {
    setChildren(name, []);
    showProblemNote(name, "", "");
  }
}

function showProblems(name, { total, problems, missing }) {
  revealPanel(name, total);
  countProblems(name, total);
  setText(`${name}-total`, total ? `${formatNumber(total)} ${describeScope(missing)}` : describeScope(missing));
  element(`${name}-total`).className = total ? "bad" : "";
  setChildren(name, problems.map(toProblemRow));
  const unlisted = total > problems.length ? `and ${formatNumber(total - problems.length)} more` : "";
  showCompleteness(name, missing, total ? unlisted : ALL_CLEAR_BY_REPORT[name]);
}

const describeScope = (missing) => (missing.length ? "in the reports received" : "in the cluster");

function showCompleteness(name, missing, noteIfComplete) {
  if (missing.length) {
    showIncomplete(name, `Incomplete: no report from ${truncate(missing.join(", "))}.`);
  } else {
    markIncomplete(name, false);
    showProblemNote(name, "", noteIfComplete);
  }
}

function showIncomplete(name, note) {
  markIncomplete(name, true);
  showProblemNote(name, "bad", note);
}

function showProblemNote(name, tone, text) {
  element(`${name}-note`).className = `aside ${tone}`;
  setText(`${name}-note`, text);
}

function toProblemRow({ subject, since, details }) {
  const activity = details?.activity ? [createElement("bdi", "", details.activity), " · "] : [];
  return createElement(
    "li",
    "",
    createElement("span", "", `${subject} `, details ? toEntityId(subject, details) : createElement("small", "", "details hidden")),
    createElement("small", "", ...activity, `since ${formatMoment(since)}`),
    ...(details?.reason ? [createElement("span", "reason", details.reason)] : []),
  );
}

function toEntityId(type, { id, isWorkflow }) {
  return isWorkflow ? createWorkflowLink(type, id) : createElement("code", "", truncate(id));
}
