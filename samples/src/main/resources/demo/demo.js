// The demo page. It draws every panel from one model, several times per second.
import { showMembership } from "./membership.js";
import { buildModel } from "./model.js";
import { showPresence } from "./presence.js";
import { showReplicas } from "./replicas.js";
import { showSharding } from "./sharding.js";
import { control, follow, hasControls, isLauncherLost, keepPolling, latestReadings, launcher } from "./sources.js";
import { showSplitBrain } from "./split-brain.js";
import { playTour, TAKEN_OVER } from "./tour.js";
import { addVisit, showVisits } from "./visits.js";

const INVITATION = "Kill or cut off a node, and watch Visits and Presence carry on. Or play the tour, which takes about 90 seconds.";
const WITHOUT_CONTROLS = "A node serves this page. To kill or cut off nodes, open the address that ./muster demo prints.";

let model = null;
let tour = null;
let actionFailure = "";

function show() {
  if (!model || element("controls").hidden === hasControls()) {
    say("", hasControls() ? INVITATION : WITHOUT_CONTROLS);
  }
  const built = buildModel(launcher, latestReadings());
  showMembership(built, launcher, takeOver);
  showSplitBrain(built, launcher);
  showPresence(built);
  model = { ...built, ...showSharding(built), visitsOwner: showVisits(built, launcher), isMerged: showReplicas(built, attempt) };
  const count = model.observers.length;
  const [tone, text] = isLauncherLost ? ["bad", "The demo has stopped"] : count ? ["good", `Reading ${formatCount(count, "node")}`] : ["doubt", model.nodes.some((node) => node.state === "running") ? "No node replies on its own port" : "No node is running"];
  setAttributes(element("connection"), { class: `pill dot ${tone}` });
  setText("connection", text);
  element("controls").hidden = !hasControls();
  setAttributes(element("heal"), { "aria-disabled": !model.isCut });
  const startFailure = model.nodes.find((node) => node.failure)?.failure;
  setText("failure", actionFailure || (startFailure ? `${startFailure}. Add a node to try again.` : ""));
}

/** Runs an action of the visitor, and shows why it failed until the next one. */
async function attempt(action) {
  actionFailure = "";
  try {
    await action();
  } catch (failure) {
    actionFailure = failure.message;
  }
}

/** Runs an action that changes the cluster. It ends the tour, whose next sentence might no longer be true. */
function takeOver(action) {
  tour?.abort(TAKEN_OVER);
  return attempt(action);
}

function say(panel, sentence) {
  setText("narration", sentence);
  document.querySelectorAll("section").forEach((section) => section.classList.toggle("toured", section.id === panel));
  element(panel)?.scrollIntoView({ block: "nearest", behavior: prefersReducedMotion() ? "auto" : "smooth" });
}

function showProgress({ step, steps, waiting }) {
  element("tour-status").hidden = false;
  setAttributes(element("progress"), { value: step, max: steps });
  setText("step", `Step ${step} of ${steps}`);
  setText("waiting", waiting);
}

async function toggleTour() {
  if (tour) {
    return tour.abort();
  }
  const { signal } = (tour = new AbortController());
  setText("tour", "Stop the tour");
  try {
    await keepPolling(() => playTour(() => model, say, showProgress, signal));
    endTour(element("narration").textContent);
  } catch (failure) {
    endTour(INVITATION);
    if (!signal.aborted) {
      throw failure;
    }
  }
}

function endTour(sentence) {
  tour = null;
  element("tour-status").hidden = true;
  setText("tour", "Play the tour");
  say("", sentence);
}

// A double click is one command, except on a button that counts clicks.
addEventListener("click", (event) => event.detail > 1 && event.target.matches("button:not(.counts)") && event.stopPropagation(), { capture: true });
addEventListener("pagehide", () => tour?.abort());
element("add").addEventListener("click", () => takeOver(() => control("add")));
element("heal").addEventListener("click", () => model.isCut && takeOver(() => control("heal")));
element("add-visit").addEventListener("click", () => attempt(addVisit));
element("tour").addEventListener("click", () => attempt(toggleTour));
follow(show);
