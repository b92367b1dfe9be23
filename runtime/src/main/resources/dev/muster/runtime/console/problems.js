// Renders the cluster-wide reports of stuck workflows, stalled consumers and overdue messages.
// It also decides for every cluster-wide report whether it can be trusted, or is marked as old or incomplete.
"use strict";

const PROBLEM_POLL_MILLIS = 2000;
const MAX_REPORT_AGE_MILLIS = 12000; // The node caches a report for 5 s, and a query may take 3 s more.
const ALL_CLEAR_BY_REPORT = {
  "stuck-workflows": "No workflow is stuck.",
  "stalled-consumers": "No consumer is stalled.",
  "overdue-messages": "No message or reminder is overdue.",
};

const reports = new Map(); // For each watched report: atMillis, askedMillis, missing, noteIfComplete and failure.
let clusterDoubt = ""; // Why no report can be complete at the moment.
let hasJoined = true;
let membersChangedMillis = 0; // A report that was requested earlier describes other members.

function watchProblems(signal) {
  for (const name of Object.keys(ALL_CLEAR_BY_REPORT)) {
    watchReport(name, signal, (report) => showProblems(name, report));
  }
}

function watchReport(name, signal, show) {
  const report = reports.get(name) ?? { missing: [] };
  reports.set(name, report);
  const onReport = (content, askedMillis) => {
    if (hasJoined) {
      Object.assign(report, { atMillis: Date.now() - (content.ageMillis ?? 0), askedMillis, failure: "" });
      show(content);
    }
  };
  const onFailure = (failure) => {
    report.failure = describeFailure(failure);
    judgeReport(name);
  };
  judgeReport(name);
  poll(name, PROBLEM_POLL_MILLIS, signal, onReport, onFailure);
}

/** Empties the panel of a report that is no longer requested, so that it does not reopen with old data. */
function forgetReport(name) {
  reports.delete(name);
  [name, `${name}-entities`].filter(element).forEach((id) => setChildren(id, []));
  markIncomplete(name, false);
}

function judgeReports() {
  [...reports.keys()].forEach(judgeReport);
}

function judgeReport(name) {
  const { atMillis, askedMillis, missing, noteIfComplete, failure } = reports.get(name);
  const age = atMillis ? ` The last report is from ${formatTime(atMillis)}.` : "";
  const doubt = [
    !hasJoined && "Not joined yet.",
    failure && `Unknown: ${failure}.${age}`,
    Date.now() - atMillis > MAX_REPORT_AGE_MILLIS && `Unknown: waiting for a new report.${age}`,
    missing.length && `Incomplete: no report from ${truncate(missing.join(", "))}.`,
    clusterDoubt && `Incomplete: ${clusterDoubt}.`,
    askedMillis < membersChangedMillis && `Unknown: the members have changed.${age}`,
  ].find(Boolean);
  markIncomplete(name, Boolean(doubt));
  showProblemNote(name, doubt ? "bad" : "", doubt ?? noteIfComplete ?? "Waiting for the first report…");
  if (element(`${name}-total`)) {
    const scope = doubt ? "in the reports received" : "in the cluster";
    setText(`${name}-total`, atMillis ? `${reports.get(name).total} ${scope}`.trim() : "");
  }
}

function hideProblems() {
  for (const name of Object.keys(ALL_CLEAR_BY_REPORT)) {
    setChildren(name, []);
  }
}

function showProblems(name, { total, problems, missing, paused = [] }) {
  const count = total + paused.length;
  revealPanel(name, count);
  countProblems(name, count);
  element(`${name}-total`).className = count ? "bad" : "";
  setChildren(name, [...paused.map(toPausedRow), ...problems.map(toProblemRow)]);
  const unlisted = total > problems.length ? `and ${formatNumber(total - problems.length)} more` : "";
  showCompleteness(name, missing, total ? unlisted : ALL_CLEAR_BY_REPORT[name], count ? formatNumber(count) : "");
}

function showCompleteness(name, missing, noteIfComplete, total = "") {
  Object.assign(reports.get(name), { missing, noteIfComplete, total });
  judgeReport(name);
}

function toPausedRow(consumer) {
  return createElement(
    "li",
    "doubt",
    createElement("span", "", `${consumer} `, createElement("span", "state", "is paused")),
    createElement("small", "", "It handles no events until ", createElement("code", "", "muster ctl consumers resume")),
  );
}

function showProblemNote(name, tone, text) {
  element(`${name}-note`).className = `aside ${tone}`;
  setText(`${name}-note`, text);
}

function toProblemRow({ subject, since, details }) {
  const activity = details?.activity ? [createElement("bdi", "", escapeInvisible(details.activity)), " · "] : [];
  return createElement(
    "li",
    "",
    createElement("span", "", `${subject} `, details ? toEntityId(subject, details) : createElement("small", "", "details hidden")),
    createElement("small", "", ...activity, `since ${formatMoment(since)}`),
    ...(details?.reason ? [createElement("span", "reason", details.reason)] : []),
  );
}

function toEntityId(type, { id, isWorkflow }) {
  return isWorkflow ? createWorkflowLink(type, id) : createId(id);
}
