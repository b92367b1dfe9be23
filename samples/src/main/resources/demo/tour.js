// The tour. It presses the same controls as a visitor, and waits for what the nodes report before it says so.
import { listNames } from "./model.js";
import { write } from "./replicas.js";
import { control, launcher } from "./sources.js";

const STEP_TIMEOUT_MILLIS = 90000;
const READING_MILLIS = 3500;
const RESTORE_ATTEMPTS = 3;

/**
 * Plays the tour until it ends or `signal` is aborted. `current` returns the latest model, with the panels' results.
 * If a step fails, the tour undoes its faults before it throws. After an abort, the cluster is left to the visitor.
 */
export async function playTour(current, say, signal) {
  const sleep = async (millis) => {
    await new Promise((resolve) => setTimeout(resolve, millis));
    signal.throwIfAborted();
  };
  const until = async (condition) => {
    const deadline = Date.now() + STEP_TIMEOUT_MILLIS;
    do {
      await sleep(300);
      if (Date.now() > deadline) {
        throw new Error("The tour has stopped, because the cluster did not reach the next step.");
      }
    } while (!condition(current()));
  };
  const find = (name) => current().nodes.find((node) => node.name === name);
  const alive = () => current().nodes.filter((node) => !node.hasEnded);
  const tools = { current, alive, find, say, sleep, until };
  try {
    await playSteps(tools);
  } catch (failure) {
    signal.throwIfAborted();
    say("", "A step has failed, so the tour restores the network and the nodes.");
    await restoreAfterFailure(tools);
    throw failure;
  }
}

async function playSteps(tools) {
  const { current, alive, find, say, sleep, until } = tools;
  const isSettled = ({ orphans }) => alive().length >= 3 && alive().every((node) => node.hasLease && !node.status) && orphans === 0;

  say("membership", "Each node probes another five times a second. The green arc is its lease, which a majority keeps renewing.");
  await restore(tools, current().isCut);
  await sleep(READING_MILLIS);
  await until(isSettled);

  const [near, far] = [alive()[0].name, alive().at(-1).name];
  if (launcher.canCut) {
    await playPartition(near, far, tools);
  } else {
    say("sharding", `This machine cannot cut the network, so the tour skips the partition. ${far} stops, and joins again.`);
    await control(`stop/${far}`);
    await until(() => !find(far) || find(far).hasEnded);
    await control("add");
  }
  const shareOf = ({ name }) => current().sharesByName.get(name) ?? 0;
  await until((model) => isSettled(model) && Math.max(...alive().map(shareOf)) - Math.min(...alive().map(shareOf)) <= 1);
  say("sharding", `${current().moved} shards moved to ${far}, and all others stayed. Next, ${near} is killed with kill -9.`);
  await sleep(READING_MILLIS);
  await control(`kill/${near}`);
  await until(({ orphans, sharesByName }) => orphans === 0 && !sharesByName.has(near));
  say("sharding", `The ${current().moved} shards of ${near} have new owners, and a replacement is starting. Now it is your turn.`);
  await control("add");
}

async function playPartition(near, far, { alive, find, say, sleep, until }) {
  await control(`cut/${far}`);
  say("membership", `${far} is cut off. Its probes go unanswered, the others’ suspicion rises, and its lease runs down.`);
  await until(() => !find(far).hasLease);
  await sleep(READING_MILLIS / 2);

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
    await sleep(450);
    await write(name, path);
  }
  await sleep(READING_MILLIS / 2);

  say("split-brain", `Only the majority, ${listNames(alive().filter((node) => !node.cutOff))}, keeps its leases and runs entities. The resolver is about to decide.`);
  await until(({ orphans }) => find(far).hasEnded && orphans === 0);
  say("split-brain", `The majority removed ${far} and took over its shards. ${far} handed over its writes through the store, and exited.`);
  await control("heal");
  await sleep(1.5 * READING_MILLIS);
  await until(({ isMerged }) => isMerged && has(near, "apple") === wantsApple && has(near, "plum") === wantsPlum && find(near).reading.state.weather === "rain");
  say("replicated-data", "Merged: every click counts, the set has both changes, and the register has the later write.");
  await sleep(1.5 * READING_MILLIS);

  say("sharding", `The network is back. ${far} restarts, joins as a new member, and takes over its share of the ring.`);
}

/** A control that got no reply may have taken effect, and on a busy machine the repairs can time out too. */
async function restoreAfterFailure(tools) {
  for (let attempt = 1; attempt <= RESTORE_ATTEMPTS; attempt++) {
    await tools.sleep(READING_MILLIS); // Lets the model catch up with the last control.
    try {
      return await restore(tools, launcher.canCut);
    } catch {
      // The visitor is shown the failure of the step.
    }
  }
}

/** Undoes what the visitor or a failed tour has done, so that there are three healthy nodes. */
async function restore({ current, alive, until }, mayBeCut) {
  if (mayBeCut) {
    await control("heal");
  }
  for (const { name } of alive().filter((node) => node.state === "paused")) {
    await control(`resume/${name}`);
  }
  for (let count = current().nodes.filter((node) => !["killed", "stopped", "stopping"].includes(node.state)).length; count < 3; count++) {
    await control("add");
    await until(() => alive().some((node) => node.state === "running")); // The others need a seed.
  }
}
