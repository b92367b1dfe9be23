// The panel of replicated data: each node's own copy of a counter, a set and a register.
import { post } from "./sources.js";

const FRUIT = ["apple", "pear", "plum"];
const WEATHER = ["sun", "rain", "snow"];
const VALUES = [(state) => `${state.clicks} ${state.clicksChecksum}`, (state) => state.fruit.join(), (state) => state.weather];

let nodesByName = new Map();
let agreed = null; // The counter and each process's own clicks, when the copies were last equal.
let beforeCut = null; // The same, at the start of the latest cut.
const ownClicksByRun = new Map(); // Includes the clicks of other windows, and of nodes that are gone.
let hadTwoSides = false;

export const write = (name, path) => post(`${nodesByName.get(name).reading.origin}/api/${path}`);

/** Draws the copies, and returns whether they are equal and have every click of the latest partition. */
export function showReplicas({ nodes, observers, hasTwoSides }, attempt) {
  nodesByName = new Map(nodes.map((node) => [node.name, node]));
  const shown = nodes.filter((node) => node.reading && !["killed", "stopped"].includes(node.state));
  const differs = VALUES.map((valueOf) => new Set(observers.map((node) => valueOf(node.reading.state))).size > 1);
  updateKeyed(element("replicas"), shown, (node) => node.name, (node) => createCopy(node, attempt), (copy, node) => updateCopy(copy, node, differs));
  observers.forEach(({ name, reading: { state } }) => ownClicksByRun.set(state.run, { name, count: state.ownClicks }));
  const clicks = Math.min(...observers.map((node) => node.reading.state.clicks));
  const looksEqual = differs[0] && observers.every((node) => node.reading.state.clicks === clicks);
  if (nodes.every((node) => node.hasEnded)) {
    beforeCut = null; // The counter lives in memory, so the next node starts at 0.
  } else if (hasTwoSides && !hadTwoSides) {
    beforeCut = agreed;
  } else if (!hasTwoSides && !differs[0] && observers.length) {
    agreed = { clicks, own: new Map(ownClicksByRun) };
  }
  hadTwoSides = hasTwoSides;
  const [tone, text] = observers.length ? describeMerge(differs.includes(true), looksEqual, hasTwoSides, clicks) : ["", ""];
  setAttributes(element("merge"), { class: `note ${tone}` });
  setText("merge", text);
  return tone === "good";
}

function describeMerge(areDifferent, looksEqual, hasTwoSides, clicks) {
  const since = ([run, { name, count }]) => [name, count - (beforeCut.own.get(run)?.count ?? 0)];
  const counts = beforeCut ? [...ownClicksByRun].map(since).filter(([, count]) => count).sort() : [];
  const expected = counts.reduce((sum, [, count]) => sum + count, beforeCut?.clicks ?? 0);
  const sum = `${[`${beforeCut?.clicks} before the cut`, ...counts.map(([name, count]) => `${count} on ${name}`)].join(" + ")} = ${expected}`;
  if (hasTwoSides) {
    const detail = looksEqual ? ": the counters have the same total, but of different clicks" : "";
    return areDifferent ? ["doubt", `The copies differ${detail}. They merge when you heal the network, or when the losing side exits.`] : ["", "Write on both sides of the cut."];
  } else if (areDifferent) {
    return ["doubt", "The copies are merging…"];
  } else if (counts.length && clicks < expected) {
    return ["doubt", `${sum}, but a copy has ${clicks}. A node that was removed hands over its writes when it exits, unless it is killed.`];
  }
  return ["good", counts.length && clicks === expected ? `Merged with nothing lost: ${sum}.` : "All copies are equal."];
}

function createCopy({ name, color }, attempt) {
  const createButton = (text, label, pathOf) => {
    const button = Object.assign(createElement("button", text === "+1" ? "counts" : "", text), { ariaLabel: `${label} on ${name}` });
    button.addEventListener("click", () => button.ariaDisabled !== "true" && attempt(() => write(name, pathOf(button))));
    return button;
  };
  const rows = {
    Counter: [createElement("b", "count"), createButton("+1", "+1", () => "clicks")],
    Set: FRUIT.map((fruit) => createButton(fruit, fruit, (button) => `fruit/${fruit}/${button.ariaPressed === "true" ? "remove" : "add"}`)),
    Register: WEATHER.map((weather) => createButton(weather, weather, () => `weather/${weather}`)),
  };
  const cells = Object.entries(rows).flatMap(([kind, parts]) => [createElement("small", "", kind), createElement("div", "actions", ...parts)]);
  return withTone(color, createElement("li", "", createElement("h3", "dot", `${name} `, createElement("small", "")), ...cells));
}

function updateCopy(copy, { reading: { state }, cutOff, isFresh }, differs) {
  setAttributes(copy, { class: `${cutOff ? "beyond-cut" : ""} ${isFresh ? "" : "silent"}` });
  setText(copy.querySelector("h3 small"), !isFresh ? "last seen" : cutOff ? "beyond the cut" : "");
  setText(copy.querySelector(".count"), `${state.clicks}`);
  copy.querySelectorAll(".actions").forEach((row, index) => row.classList.toggle("differs", isFresh && differs[index]));
  for (const button of copy.querySelectorAll("button")) {
    const value = button.textContent;
    const pressed = value === "+1" ? {} : { "aria-pressed": state.fruit.includes(value) || state.weather === value };
    setAttributes(button, { "aria-disabled": !isFresh, ...pressed });
  }
}
