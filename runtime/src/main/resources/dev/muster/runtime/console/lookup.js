// Looks up one entity, and lists the workflows of a type. Both read the store once, and require the token.
"use strict";

const MAX_STORED_LENGTH = 20000;
const WORKFLOWS_PER_CLICK = 50;
const MAX_PAGES_PER_CLICK = 10;

let entityLookup = new AbortController();
let workflowListing = new AbortController();
let continueListing = () => {};

async function fetchText(name, parameters, signal) {
  let text = "";
  await request(`${name}?${new URLSearchParams(parameters)}`, signal, async (response) => (text = await response.text()), QUERY_TIMEOUT_MILLIS);
  signal.throwIfAborted();
  return text;
}

function showLookups(types) {
  setChildren("entity-type", types.map((type) => new Option(type, type)));
  element("entity-panel").hidden = !token || types.length === 0;
}

function clearEntity(note) {
  entityLookup.abort();
  entityLookup = new AbortController();
  ["entity-owner", "entity-stored"].forEach((id) => setText(id, ""));
  showProblemNote("entity", "", note);
}

function clearWorkflowList() {
  workflowListing.abort();
  workflowListing = new AbortController();
  setChildren("workflow-list", []);
  showProblemNote("workflow-list", "", "");
  element("workflow-list-more").hidden = true;
}

function hideLookups() {
  clearEntity("");
  clearWorkflowList();
  element("entity-id").value = "";
  element("entity-panel").hidden = true;
}

/** The store and the members fail independently, so each result is shown as it arrives. */
function lookUpEntity(entity) {
  clearEntity("Loading…");
  const signal = entityLookup.signal;
  const readAt = `as of ${formatTime(Date.now())}`;
  fetchText("where", entity, signal).then(
    (text) => setText("entity-owner", describeOwner(JSON.parse(text))),
    (failure) => signal.aborted || setText("entity-owner", `The owner is unknown: ${describeFailure(failure)}.`),
  );
  fetchText("entity", entity, signal).then(
    (text) => {
      setText("entity-stored", truncate(indentJson(text), MAX_STORED_LENGTH));
      showProblemNote("entity", "", `The stored data, ${readAt}.`);
    },
    (failure) => signal.aborted || showProblemNote("entity", "bad", `No stored data is shown, ${readAt}: ${describeFailure(failure)}.`),
  );
}

function describeOwner({ shard, owner, reachable, missing }) {
  if (owner) {
    return `Shard ${shard}, on ${owner}${reachable ? "" : ", which is unreachable"}.`;
  }
  const silent = missing.map(({ member }) => member).join(", ");
  return silent ? `Shard ${shard}. Its owner is unknown: no report from ${silent}.` : `Shard ${shard}, which has no owner.`;
}

/** Works on the text, because `JSON.parse` would round large and long numbers. */
function indentJson(json) {
  let depth = 0;
  const newLine = (change) => `\n${"  ".repeat((depth += change))}`;
  return json.slice(0, 2 * MAX_STORED_LENGTH).replace(/"(?:\\.|[^"\\])*"?|\{\}|\[\]|[{}[\],:]/g, (part) => {
    if (part === "{" || part === "[") {
      return part + newLine(1);
    } else if (part === "}" || part === "]") {
      return newLine(-1) + part;
    }
    return part === "," ? part + newLine(0) : part === ":" ? ": " : escapeInvisible(part);
  });
}

/** A page may have no match although more follow, so this reads several. */
async function listWorkflows(filter, after, startedMillis) {
  const signal = workflowListing.signal;
  const list = element("workflow-list");
  const wanted = list.children.length + WORKFLOWS_PER_CLICK;
  element("workflow-list-more").hidden = true;
  showProblemNote("workflow-list", "", "Loading…");
  try {
    let pages = 0;
    do {
      const page = JSON.parse(await fetchText("workflows", { ...filter, limit: WORKFLOWS_PER_CLICK, ...(after && { after }) }, signal));
      const unreadable = page.unreadable.map((id) => ({ id, phase: "unknown", reason: "This node cannot decode its state." }));
      list.append(...[...page.rows, ...unreadable].map((row) => toWorkflowRow(filter.type, row)));
      after = page.next;
    } while (after && list.children.length < wanted && ++pages < MAX_PAGES_PER_CLICK);
    const found = `${formatCount(list.children.length, "workflow")} of ${filter.type}, as of ${formatTime(startedMillis)}.`;
    showProblemNote("workflow-list", "", after ? `Incomplete: the first ${found}` : found);
    element("workflow-list-more").hidden = !after;
    continueListing = () => listWorkflows(filter, after, startedMillis);
  } catch (failure) {
    if (!signal.aborted) {
      showProblemNote("workflow-list", "bad", `Incomplete: ${describeFailure(failure)}.`);
    }
  }
}

function toWorkflowRow(type, { id, phase, step, since, reason }) {
  const position = [phase, step && truncate(step), since && `since ${formatMoment(since)}`].filter(Boolean);
  return createElement(
    "li",
    "",
    createElement("span", "", createWorkflowLink(type, id)),
    createElement("small", "", ...position.flatMap((part, index) => [index ? " · " : "", createElement("bdi", "", part)])),
    ...(reason ? [createElement("span", "reason", truncate(reason))] : []),
  );
}

element("entity-form").addEventListener("submit", (event) => {
  event.preventDefault();
  lookUpEntity({ type: element("entity-type").value, id: parseId(element("entity-id").value) });
});
element("workflow-list-form").addEventListener("submit", (event) => {
  event.preventDefault();
  clearWorkflowList();
  const phase = element("workflow-list-phase").value;
  listWorkflows({ type: element("workflow-list-type").value, ...(phase && { phase }) }, null, Date.now());
});
element("workflow-list-more").addEventListener("click", () => continueListing());
