// The tour. It presses the same controls as a visitor, and waits for what the nodes report before it says so.
import { listNames } from "./model.js";
import { write } from "./replicas.js";
import { control, launcher, post } from "./sources.js";

const STEP_TIMEOUT_MILLIS = 90000;
const READING_MILLIS = 5000;
const CHECK_MILLIS = 300;
const STEPS_WITH_PARTITION = 11;
const STEPS_WITHOUT_PARTITION = 6;

/** The reason to abort a tour with, if the cluster is to stay as it is. */
export const TAKEN_OVER = "taken over";

/**
 * Plays the tour until it ends or `signal` is aborted. `current` returns the latest model, with the panels' results.
 * `showCaption` gets { panel, sentence, step, steps, waiting }, which the launcher also passes on to other windows.
 * The launcher admits one tour at a time, and restores three healthy nodes when it begins and when it ends.
 */
export async function playTour(current, showCaption, signal) {
  const id = Math.random().toString(36).slice(2);
  const press = (path) => control(`${path}?tour=${id}`);
  // If this request is lost, the launcher ends the tour when the renewals stop.
  const end = () => signal.reason === TAKEN_OVER || press("tour/end").catch(() => {});
  signal.addEventListener("abort", end); // A page that is closing never reaches the `finally` below.
  let caption = { step: 0, steps: launcher.canCut ? STEPS_WITH_PARTITION : STEPS_WITHOUT_PARTITION };
  const showWaiting = (waiting) => showCaption((caption = { ...caption, waiting }));
  const say = (panel, sentence) => {
    signal.throwIfAborted();
    showCaption((caption = { ...caption, panel, sentence, step: caption.step + 1, waiting: "" }));
  };
  const sleep = async (millis) => {
    // A timer takes a second in a hidden tab, so this reads the clock. Each renewal also updates other windows.
    for (const endMillis = Date.now() + millis; Date.now() < endMillis; ) {
      await new Promise((resolve) => setTimeout(resolve, CHECK_MILLIS));
      signal.throwIfAborted();
      await post(`/control/tour/renew?tour=${id}`, { body: JSON.stringify(caption) });
    }
  };
  /** Waits for a condition, and for at least `minMillis`, so that the visitor can read the step. */
  const until = async (goal, condition, minMillis = 0) => {
    const startMillis = Date.now();
    for (;;) {
      await sleep(CHECK_MILLIS);
      const millis = Date.now() - startMillis;
      const failure = current().nodes.find((node) => node.failure)?.failure;
      if (failure && alive().length < 3 && alive().every((node) => node.state !== "starting")) {
        throw new Error(`The tour has stopped, because ${failure}. Play it again to retry.`);
      } else if (condition(current())) {
        if (millis >= minMillis) {
          return showWaiting("");
        }
        showWaiting(`Continues in ${Math.ceil((minMillis - millis) / 1000)} s`);
      } else if (millis > STEP_TIMEOUT_MILLIS) {
        throw new Error(`The tour has stopped, because it waited too long for ${goal}. Play it again to retry.`);
      } else {
        showWaiting(`Waiting for ${goal} (${Math.floor(millis / 1000)} s)`);
      }
    }
  };
  const find = (name) => current().nodes.find((node) => node.name === name);
  const alive = () => current().nodes.filter((node) => !node.hasEnded);
  try {
    await press("tour/begin");
    await playSteps({ current, alive, find, press, say, sleep, until });
  } finally {
    await end();
  }
}

async function playSteps(tools) {
  const { current, alive, find, press, say, until } = tools;
  const isSettled = ({ orphans, visitsOwner }) => visitsOwner && alive().length >= 3 && alive().every((node) => node.hasLease && !node.status) && orphans === 0;
  const shareOf = ({ name }) => current().sharesByName.get(name) ?? 0;
  const isBalanced = (model) => isSettled(model) && Math.max(...alive().map(shareOf)) - Math.min(...alive().map(shareOf)) <= 1;

  say("counter", "Simulated visitors keep clicking on all nodes. One counter, Visits, stores each click before it replies.");
  await until("three healthy nodes", isSettled, READING_MILLIS);
  say("presence", "Each visitor is connected to one node, and so are you. The nodes share their lists, so each of them sees everyone.");
  await until("the shards to move", isBalanced, READING_MILLIS); // Otherwise Visits could still move behind the cut.

  const near = current().visitsOwner;
  const far = alive().findLast((node) => node.name !== near).name;
  if (launcher.canCut) {
    await playPartition(near, far, tools);
  } else {
    say("presence", `This machine cannot cut the network, so the tour skips the partition. ${far} stops, and its visitors reconnect to the others.`);
    await press(`stop/${far}`);
    await until(`${far} to stop`, () => !find(far) || find(far).hasEnded, READING_MILLIS);
    await press("add");
  }
  say("sharding", `${far} restarts and joins as a new member. It takes over its share of the shards, and visitors connect to it again.`);
  await until(`${far} to start`, () => find(far)?.hasLease);
  await until("the shards to move", isBalanced, READING_MILLIS);
  await playKill(tools);
}

async function playKill({ current, press, say, sleep, until }) {
  say("counter", "Next, kill -9 ends the node that runs Visits, while the visitors keep clicking.");
  await until("Visits to have an owner", ({ visitsOwner }) => visitsOwner, READING_MILLIS);
  const victim = current().visitsOwner;
  await press(`kill/${victim}`);
  const hasMoved = ({ orphans, visitsOwner }) => orphans === 0 && visitsOwner && visitsOwner !== victim;
  await until("Visits to move", hasMoved);
  const { sent } = launcher.visits; // Only a click that the new owner has counted can reveal a loss.
  await until("new clicks to be counted", (model) => hasMoved(model) && launcher.visits.acknowledged > sent);
  const { acknowledged, lost } = launcher.visits;
  say("counter", `Visits moved from ${victim} to ${current().visitsOwner} and lost ${lost || "none"} of ${acknowledged} acknowledged clicks. Now it is your turn.`);
  await press("add");
  await sleep(READING_MILLIS);
}

async function playPartition(near, far, { alive, find, press, say, sleep, until }) {
  await press(`cut/${far}`);
  say("membership", `${far} is cut off. Its probes go unanswered, the others’ suspicion rises, and its lease runs down.`);
  await until(`the lease of ${far} to run out`, () => !find(far).hasLease, READING_MILLIS);

  say("replicated-data", "Both sides still accept writes to replicated data, so the copies diverge.");
  const has = (name, fruit) => find(name).reading.state.fruit.includes(fruit);
  const [wantsApple, wantsPlum] = [!has(near, "apple"), !has(far, "plum")];
  const writes = [
    ...[near, far, near, far, near].map((name) => [name, "clicks"]),
    [near, `fruit/apple/${wantsApple ? "add" : "remove"}`],
    [far, `fruit/plum/${wantsPlum ? "add" : "remove"}`],
    [near, "weather/sun"],
    [far, "weather/rain"],
  ];
  for (const [name, path] of writes) {
    await sleep(300);
    await write(name, path);
  }

  const majority = listNames(alive().filter((node) => !node.cutOff));
  const sees = (name, host) => find(name).reading.state.present.some((session) => session.node === host);
  await until("each side to miss the other", () => find(far).hasEnded || (!sees(near, far) && !sees(far, near)));
  say("presence", `Each side sees only its own visitors. Visits keeps counting for ${majority}, while the clicks on ${far} wait.`);
  await until("Visits to have an owner", ({ visitsOwner }) => visitsOwner, 1.5 * READING_MILLIS);
  say("split-brain", `Only the majority keeps its leases, so Visits never runs twice. A node that stays cut off is removed.`);
  await until(`${far} to be removed`, ({ orphans }) => find(far).hasEnded && orphans === 0, READING_MILLIS);

  say("presence", `The majority removed ${far}. Its visitors reconnect to ${majority} and repeat their waiting clicks, which count once.`);
  await press("heal");
  await until("the copies to merge", ({ isMerged }) => isMerged, READING_MILLIS);
  // A visitor may have overwritten the tour's writes.
  const hasAllWrites = has(near, "apple") === wantsApple && has(near, "plum") === wantsPlum && find(near).reading.state.weather === "rain";
  const detail = hasAllWrites ? "the set has both changes, and the register has the later write" : "and all copies are equal again";
  say("replicated-data", `Merged: every click counts, ${detail}.`);
  await until("the next step", () => true, READING_MILLIS);
}
