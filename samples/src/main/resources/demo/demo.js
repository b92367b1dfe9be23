// The demo page. It draws every panel from one model, several times per second.
import { showMembership } from "./membership.js";
import { buildModel } from "./model.js";
import { showPresence } from "./presence.js";
import { showReplicas } from "./replicas.js";
import { showSharding } from "./sharding.js";
import { control, describeLauncher, follow, hasControls, isLauncherLost, keepPolling, latestReadings, launcher } from "./sources.js";
import { showSplitBrain } from "./split-brain.js";
import { playTour, TAKEN_OVER } from "./tour.js";
import { addVisit, showVisits } from "./visits.js";

const INVITATION = "Kill or cut off a node, and watch Visits and Presence carry on. Or play the tour, which takes about 90 seconds.";
const WITHOUT_CONTROLS = "A node serves this page. To kill or cut off nodes, open the address that ./muster demo prints.";
const STOPPED = "The demo has stopped. Run ./muster demo again, and open the address that it prints.";
const NOTICE_MILLIS = 20000;

let model = null;
let tour = null; // The controller of the tour that this window plays.
let ownCaption = null;
let notice = null; // The outcome of the visitor's latest action: a `failure`, or the tour's last `sentence`.

function show() {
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
  if (notice && !document.hidden) {
    notice.untilMillis ??= Date.now() + NOTICE_MILLIS; // A tour can end while the visitor looks at another tab.
  }
  const refusedIn = notice?.failure?.refusedIn;
  if (Date.now() > notice?.untilMillis || (refusedIn && refusedIn !== describeLauncher())) {
    notice = null;
  }
  const startFailure = model.nodes.find((node) => node.failure)?.failure;
  setText("failure", isLauncherLost ? "" : (notice?.failure?.message ?? (startFailure ? `${startFailure}. Add a node to try again.` : "")));
  showStory();
}

/** Shows the tour of this window or of another one, or else what the visitor can do. */
function showStory() {
  const caption = isLauncherLost ? null : tour ? ownCaption : JSON.parse(launcher?.tour || "null");
  const sentence = isLauncherLost ? STOPPED : (caption?.sentence ?? notice?.sentence ?? (hasControls() ? INVITATION : WITHOUT_CONTROLS));
  setText("tour", tour ? "Stop the tour" : "Play the tour");
  element("tour-status").hidden = !caption;
  if (caption) {
    setAttributes(element("progress"), { value: caption.step, max: caption.steps });
    setText("step", `Step ${caption.step} of ${caption.steps}`);
    setText("waiting", caption.waiting);
  }
  document.querySelectorAll("section").forEach((section) => section.classList.toggle("toured", section.id === caption?.panel));
  if (element("narration").textContent !== sentence) {
    setText("narration", sentence);
    element(caption?.panel)?.scrollIntoView({ block: "nearest", behavior: prefersReducedMotion() ? "auto" : "smooth" });
  }
}

/** Runs an action of the visitor. A failure is shown for a while, and a refusal only as long as its cause lasts. */
async function attempt(action) {
  notice = null;
  try {
    await action();
  } catch (failure) {
    notice = { failure };
  }
}

/** Runs an action that changes the cluster. It ends the tour, whose next sentence might no longer be true. */
function takeOver(action) {
  tour?.abort(TAKEN_OVER);
  return attempt(action);
}

function showOwnCaption(caption) {
  ownCaption = caption;
  showStory();
}

async function toggleTour() {
  if (tour) {
    return tour.abort();
  }
  const { signal } = (tour = new AbortController());
  showOwnCaption(null);
  try {
    await keepPolling(() => playTour(() => model, showOwnCaption, signal));
    notice = { sentence: ownCaption.sentence };
  } catch (failure) {
    if (!signal.aborted) {
      throw failure;
    }
  } finally {
    tour = null;
    showStory();
  }
}

// A double click is one command, except on a button that counts clicks.
addEventListener("click", (event) => event.detail > 1 && event.target.matches("button:not(.counts)") && event.stopPropagation(), { capture: true });
addEventListener("pagehide", () => tour?.abort());
element("add").addEventListener("click", () => takeOver(() => control("add")));
element("heal").addEventListener("click", () => model.isCut && takeOver(() => control("heal")));
element("add-visit").addEventListener("click", () => attempt(addVisit));
element("tour").addEventListener("click", () => attempt(toggleTour));
follow(show);
