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
    const showFailure = (failure) => showProblemNote(name, "bad", `Failed to update: ${describeFailure(failure)}.`);
    poll(name, PROBLEM_POLL_MILLIS, signal, (report) => showProblems(name, report), showFailure);
  }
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
  setText(`${name}-total`, total ? `${formatNumber(total)} in the cluster` : "in the cluster");
  element(`${name}-total`).className = total ? "bad" : "";
  setChildren(name, problems.map(toProblemRow));
  const unlisted = total > problems.length ? `and ${formatNumber(total - problems.length)} more` : "";
  if (missing.length) {
    showProblemNote(name, "bad", `Incomplete: no report from ${truncate(missing.join(", "))}.`);
  } else {
    showProblemNote(name, "", total ? unlisted : ALL_CLEAR_BY_REPORT[name]);
  }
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
