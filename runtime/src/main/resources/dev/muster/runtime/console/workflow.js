// Lets the user select a workflow, and renders its graph, position and history. All of it requires the token.
"use strict";

const WORKFLOW_POLL_MILLIS = 2000;

let graphsByType = null; // Null until the node has sent them.
let selection = null;
let workflowSubscription = new AbortController();

/** Restarts the requests for the workflow types and the selected run. */
function watchWorkflow() {
  workflowSubscription.abort();
  workflowSubscription = new AbortController();
  if (!token || document.hidden) {
    return;
  }
  const signal = workflowSubscription.signal;
  if (!graphsByType) {
    poll("workflow-types", WORKFLOW_POLL_MILLIS, signal, showWorkflowTypes, () => {}); // The page reports a lost node.
  } else if (selection?.id) {
    poll(`workflow?${new URLSearchParams(selection)}`, WORKFLOW_POLL_MILLIS, signal, showRun, showRunFailure);
  }
}

/** Discards the graphs, because a node that has restarted may run another release. */
function reloadWorkflowTypes() {
  graphsByType = null;
  watchWorkflow();
}

function showWorkflowTypes(graphs) {
  graphsByType = new Map(Object.entries(graphs));
  showWorkflowForms([...graphsByType.keys()]);
  if (selection) {
    selectWorkflow(selection.type, selection.id);
  } else {
    watchWorkflow();
  }
}

function hideWorkflows() {
  graphsByType = null;
  selection = null;
  clearWorkflow("", "");
  element("workflow-id").value = "";
  showWorkflowForms([]);
}

function showWorkflowForms(types) {
  ["workflow-type", "workflow-list-type"].forEach((id) => setChildren(id, types.map((type) => new Option(type, type))));
  ["workflow", "workflow-list-panel"].forEach((id) => (element(id).hidden = types.length === 0));
}

function clearWorkflow(tone, note) {
  ["graph", "facts", "branches", "history"].forEach((part) => setChildren(`workflow-${part}`, []));
  element("workflow-view").hidden = true;
  showWorkflowNote(tone, note);
}

function showWorkflowNote(tone, text) {
  element("workflow-note").className = `aside ${tone}`;
  setText("workflow-note", text);
}

function selectWorkflow(type, id) {
  selection = { type, id };
  element("workflow-type").value = type;
  element("workflow-id").value = formatId(id);
  if (id) {
    clearWorkflow("", "Loading…");
  } else {
    showTypeOnly("", "Enter an id to see the position of a run.");
  }
  watchWorkflow();
}

function showGraph(run) {
  const graph = graphsByType?.get(selection.type);
  setChildren("workflow-graph", graph ? [drawGraph(graph, run)] : []);
  element("workflow-view").hidden = false;
  element("workflow-run").hidden = !run;
}

function showTypeOnly(tone, note) {
  showWorkflowNote(tone, note);
  ["facts", "branches", "history"].forEach((part) => setChildren(`workflow-${part}`, []));
  showGraph(null);
}

function showUnknownRun() {
  showTypeOnly("bad", `No ${selection.type} with this id has been started, or it has finished and was erased.`);
}

function showRunFailure(failure) {
  if (failure.status === 404) {
    showUnknownRun();
  } else {
    showWorkflowNote("bad", `Failed to update: ${describeFailure(failure)}`);
  }
}

/** `details` is missing if the workflow did not reply. The status then comes from the store, and `fault` says why. */
function showRun({ status, details, fault }) {
  if (status.phase === "new") {
    showUnknownRun();
    return;
  }
  const run = { status, waitingFor: "", completedSteps: [], branches: [], history: [], ...details };
  const graph = graphsByType.get(selection.type);
  const isStepUnknown = run.status.step && graph && !findCurrentStep(graph, run);
  const notes = [
    isStepUnknown && "The current step is not in the graph of the release on this node.",
    !details && `Only the stored status is shown, because the workflow did not reply: ${truncate(fault ?? "")}`,
  ];
  showWorkflowNote("bad", notes.filter(Boolean).join(" "));
  showGraph(run);
  showFacts(run);
  element("workflow-branches-title").hidden = run.branches.length === 0;
  setChildren("workflow-branches", run.branches.map(toBranchRow));
  setChildren("workflow-history", run.history.map(toHistoryRow).reverse());
}

function showFacts(run) {
  const { phase, step, since, reason } = run.status;
  const facts = [
    ["Phase", createElement("span", `state ${PHASE_TONES[phase]}`, describePosition(run))],
    ["Step", truncate(step)],
    ["Since", formatMoment(since)],
    ["Waiting for", truncate(run.waitingFor, 500)],
    ["Reason", reason && createElement("span", "reason", truncate(reason, 500))],
    ["Branches", run.branchCount && `${formatNumber(run.completedBranchCount)} of ${formatNumber(run.branchCount)} completed`],
    ["Completed", run.completedSteps.map((name) => truncate(name)).join(", ")],
    ["Parent", run.parentType && describeRelative(run.parentType, run.parentId)],
  ];
  setChildren(
    "workflow-facts",
    facts
      .filter(([, value]) => value)
      .map(([name, value]) => createElement("div", "", createElement("dt", "", name), createElement("dd", "", value))),
  );
}

function toBranchRow({ path, phase, reason, childType, childId }) {
  return createElement(
    "li",
    PHASE_TONES[phase],
    createElement("span", "", formatId(truncate(path))),
    createElement("span", "state", phase),
    ...(childType ? [describeRelative(childType, childId)] : []),
    ...(reason ? [createElement("span", "reason", truncate(reason))] : []),
  );
}

function toHistoryRow({ at, step, text, times }) {
  const repeats = times > 1 ? ` (${formatNumber(times)} times)` : "";
  const line = createElement("span", "", step && createElement("b", "", `${truncate(step)} `), truncate(text) + repeats);
  return createElement("li", "", createElement("time", "", formatMoment(at)), line);
}

const describeRelative = (type, id) => createElement("span", "", `${type} `, createWorkflowLink(type, id));

/** The target is stored in attributes, so that `setChildren` does not reuse a link to another workflow. */
function createWorkflowLink(type, id) {
  const link = createElement("button", "link", createId(id));
  Object.assign(link.dataset, { type, id });
  link.addEventListener("click", () => {
    selectWorkflow(type, id);
    openTab("workflows");
    element("workflow-title").focus({ preventScroll: true });
    element("workflow-title").scrollIntoView();
  });
  return link;
}

element("workflow-form").addEventListener("submit", (event) => {
  event.preventDefault();
  selectWorkflow(element("workflow-type").value, parseId(element("workflow-id").value));
});
