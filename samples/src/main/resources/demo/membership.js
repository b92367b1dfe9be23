// The membership panel: the picture of the cluster, and one lane per node with its trends and its controls.
import { control, hasControls } from "./sources.js";

const ACTIONS = [
  { path: "kill", text: "Kill", hint: "Sends SIGKILL", states: ["starting", "running", "paused", "stopping"] },
  { path: "cut", text: "Cut off", hint: "Drops its traffic to the other side", states: ["running", "paused"] },
  { path: "pause", text: "Pause", hint: "Sends SIGSTOP or SIGCONT", states: ["running", "paused"] },
  { path: "stop", text: "Stop", hint: "Leaves the cluster gracefully", states: ["running"] },
];

const picture = new ClusterPicture(element("picture"));
const trendsByName = new Map();
const lastProbeByRun = new Map();
const messageCounts = { ping: 0, indirect_ping: 0, ack: 0 };

export function showMembership({ nodes, observers }, launcher, attempt) {
  const leaseShares = new Map();
  updateKeyed(element("nodes"), nodes, (node) => node.name, (node) => createLane(node, attempt), (lane, node) => {
    const { suspicion, lease } = trendsByName.get(node.name);
    suspicion.addSuspicion(node.member, node.observer?.reading.membership.threshold);
    suspicion.element.title = node.member ? `As ${node.observer.name} sees ${node.name}` : "";
    leaseShares.set(node.name, lease.addLease(node.leaseMillis));
    updateLane(lane, node, launcher);
  });
  const drawn = nodes.map(({ name, address, color, tone, status, cutOff }) => {
    const label = name.length <= 3 ? name : `…${name.slice(-2)}`;
    return { address: address || name, name, label, color, tone, caption: status, isBeyondCut: cutOff, lease: leaseShares.get(name) };
  });
  const views = observers.map((node) => node.reading.membership);
  picture.show(drawn, views.flatMap(linksOf), "network cut");
  views.forEach((view) => picture.showProbes(view));
  countProbes(views);
}

function countProbes(views) {
  for (const { run, probes } of views) {
    probes.filter((probe) => probe.number > (lastProbeByRun.get(run) ?? 0)).forEach((probe) => messageCounts[probe.kind]++);
    lastProbeByRun.set(run, probes.at(-1)?.number ?? 0);
  }
  // The dots are left out for a visitor who prefers reduced motion.
  setText("probes", prefersReducedMotion() ? `${formatCount(messageCounts.ping, "probe")}, ${formatCount(messageCounts.ack, "ack")}` : "");
}

function createLane({ name, color }, attempt) {
  const trends = { suspicion: new Trend(), lease: new Trend() };
  trendsByName.set(name, trends);
  const buttons = ACTIONS.map(({ path, hint }) => {
    const button = Object.assign(createElement("button", `control-${path}`), { title: hint });
    button.addEventListener("click", () => button.ariaDisabled !== "true" && attempt(() => control(`${button.value}/${name}`)));
    return button;
  });
  const link = Object.assign(withTone(color, createElement("a", "dot", name)), { target: "_blank" });
  const who = createElement("div", "who", link, createElement("small", "status"));
  return createElement("li", "lane", who, trends.suspicion.element, trends.lease.element, createElement("div", "actions", ...buttons));
}

/** Buttons are disabled through ARIA, so that a keyboard user's focus stays where it is. */
function updateLane(lane, node, launcher) {
  const [link, status] = lane.firstChild.children;
  setAttributes(link, { title: `The console of ${node.name}, process ${node.pid}` });
  if (node.isFresh) {
    setAttributes(link, { href: `${node.reading.origin}/console` });
  } else {
    link.removeAttribute("href");
  }
  setAttributes(status, { class: `status ${node.tone}` });
  setText(status, node.status || "up");
  lane.lastChild.hidden = !hasControls();
  ACTIONS.forEach(({ path, text, states }, index) => {
    const isResume = path === "pause" && node.state === "paused";
    const isPossible = states.includes(node.state) && !(path === "cut" && (node.cutOff || !launcher?.canCut));
    const [value, label] = isResume ? ["resume", "Resume"] : [path, text];
    setAttributes(lane.lastChild.children[index], { value, "aria-label": `${label} ${node.name}`, "aria-disabled": !isPossible });
    setText(lane.lastChild.children[index], label);
  });
}
