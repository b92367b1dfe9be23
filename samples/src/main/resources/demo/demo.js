// The demo page. It draws every panel from one model, several times per second.
import { showMembership } from "./membership.js";
import { buildModel } from "./model.js";
import { showPresence } from "./presence.js";
import { showReplicas } from "./replicas.js";
import { showSharding } from "./sharding.js";
import { control, follow, isLauncherLost, latestReadings, launcher, setTourPlaying } from "./sources.js";
import { showSplitBrain } from "./split-brain.js";
import { playTour } from "./tour.js";
import { addVisit, showVisits } from "./visits.js";

const INVITATION = "Kill or cut off a node, and watch Visits and Presence carry on. Or play the tour, which takes about 90 seconds.";
const WITHOUT_CONTROLS = "A node serves this page. To kill or cut off nodes, open the address that ./muster demo prints.";

let model = null;
let tour = null;

function show() {
  if (!model) {
    say("", launcher ? INVITATION : WITHOUT_CONTROLS);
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
  element("controls").hidden = !launcher;
  setAttributes(element("heal"), { "aria-disabled": !model.isCut });
}

/** Runs an action of the visitor, and shows why it failed until the next one. */
async function attempt(action) {
  setText("failure", "");
  try {
    await action();
  } catch (failure) {
    setText("failure", failure.message);
  }
}

/** Runs an action that changes the cluster. It ends the tour, whose next sentence might no longer be true. */
function takeOver(action) {
  if (tour) {
    tour.abort();
    endTour(INVITATION);
  }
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
    tour.abort();
    endTour(INVITATION);
    return;
  }
  const { signal } = (tour = new AbortController());
  setTourPlaying(true);
  setText("tour", "Stop the tour");
  try {
    await playTour(() => model, (panel, sentence) => signal.aborted || say(panel, sentence), (progress) => signal.aborted || showProgress(progress), signal);
    endTour(element("narration").textContent);
  } catch (failure) {
    if (!signal.aborted) {
      endTour(INVITATION);
      throw failure;
    }
  }
}

function endTour(sentence) {
  tour = null;
  setTourPlaying(false);
  element("tour-status").hidden = true;
  setText("tour", "Play the tour");
  say("", sentence);
}

element("add").addEventListener("click", () => takeOver(() => control("add")));
element("heal").addEventListener("click", () => model.isCut && takeOver(() => control("heal")));
element("add-visit").addEventListener("click", () => attempt(addVisit));
element("tour").addEventListener("click", () => attempt(toggleTour));
follow(show);
