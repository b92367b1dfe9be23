// The picture of a cluster: its nodes, their links and leases, the probes between them, and a cut between two sides.
"use strict";

const OWNER_COLORS = ["#5558e8", "#0d8a7e", "#b8730a", "#c2457f", "#1f7fc1", "#638214", "#9552d6", "#cc5430"];
const ownerColor = (index) => OWNER_COLORS[index] ?? `hsl(${Math.round(index * 137.5) % 360} 55% ${36 + (index % 3) * 7}%)`;
const prefersReducedMotion = () => matchMedia("(prefers-reduced-motion: reduce)").matches;

/** Returns the links of one node, as its failure detector sees them. */
function linksOf({ address, members }) {
  const stateOf = ({ liveness, link }) => (liveness === "unreachable" || link === "down" ? "down" : liveness === "suspect" ? "suspect" : "up");
  return members.filter((member) => member.link).map((member) => ({ from: address, to: member.address, state: stateOf(member) }));
}

class ClusterPicture {
  static WIDTH = 400;
  static HEIGHT = 300;
  static FLIGHT_MILLIS = 480;
  static MAX_DOTS = 80;
  static LINK_STATES = ["up", "suspect", "down"];

  #layers = { links: createSvg("g", {}), cut: createSvg("g", { class: "cut" }), dots: createSvg("g", {}), nodes: createSvg("g", {}) };
  #places = new Map();
  #cutX = 0;
  #lastProbeByRun = new Map();

  constructor(container) {
    const viewBox = `0 0 ${ClusterPicture.WIDTH} ${ClusterPicture.HEIGHT}`;
    this.svg = createSvg("svg", { class: "picture", viewBox, role: "img" }, ...Object.values(this.#layers));
    container.append(this.svg);
  }

  /**
   * A node is { address, name, label, color, tone, caption, isBeyondCut, isCenter, lease }, where `lease` is the share
   * of its lease that is left. Of several links between two nodes, the worst is drawn.
   */
  show(nodes, links, cutLabel) {
    this.#arrange(nodes);
    const isCut = this.#cutX > 0;
    this.#layers.cut.replaceChildren(...(isCut ? this.#drawCut(cutLabel) : []));
    const worst = new Map();
    for (const link of links.filter(({ from, to }) => this.#places.has(from) && this.#places.has(to))) {
      const key = [link.from, link.to].sort().join(" ");
      const rank = (candidate) => ClusterPicture.LINK_STATES.indexOf(candidate?.state);
      worst.set(key, rank(link) > rank(worst.get(key)) ? link : worst.get(key));
    }
    updateKeyed(this.#layers.links, [...worst], ([key]) => key, () => createSvg("path", {}), (line, [key, { state }]) => {
      const [from, to] = key.split(" ").map((address) => this.#places.get(address));
      setAttributes(line, { class: `link ${state}`, d: `M${from.x} ${from.y}L${to.x} ${to.y}` });
    });
    updateKeyed(this.#layers.nodes, nodes, (node) => node.address, ClusterPicture.#createNode, (group, node) => this.#drawNode(group, node));
    const summary = nodes.filter((node) => node.caption).map((node) => `${node.name}: ${node.caption}`);
    setAttributes(this.svg, { "aria-label": [formatCount(nodes.length, "node"), ...summary].join(". ") });
  }

  /** Animates the probes that one node has sent and the acks that it has received since the previous call. */
  showProbes({ run, address, probes }) {
    const last = this.#lastProbeByRun.get(run) ?? Infinity;
    this.#lastProbeByRun.set(run, probes.at(-1)?.number ?? 0);
    const self = this.#places.get(address);
    const fresh = prefersReducedMotion() || !self ? [] : probes.filter((probe) => probe.number > last).slice(-10);
    fresh.forEach(({ kind, peer }, index) => {
      const other = this.#places.get(peer);
      if (other && this.#layers.dots.childElementCount < ClusterPicture.MAX_DOTS) {
        const [from, to] = kind === "ack" ? [other, self] : [self, other];
        this.#fly(kind, from, to, 50 * index + (kind === "ack" ? ClusterPicture.FLIGHT_MILLIS : 0));
      }
    });
  }

  #fly(kind, from, to, delay) {
    const share = kind !== "ack" && from.isBeyondCut !== to.isBeyondCut ? (this.#cutX - from.x) / (to.x - from.x) : 1;
    const at = (part) => ({ transform: `translate(${from.x + part * (to.x - from.x)}px, ${from.y + part * (to.y - from.y)}px)`, opacity: 1 });
    const dot = createSvg("circle", { class: `probe ${kind}`, r: 4, fill: from.color, stroke: from.color });
    this.#layers.dots.append(dot);
    dot.animate([at(0), at(share)], { duration: ClusterPicture.FLIGHT_MILLIS, delay }).onfinish = () => dot.remove();
  }

  /** Puts the nodes on an ellipse, or on one ellipse for each side of a cut. */
  #arrange(nodes) {
    const { WIDTH, HEIGHT } = ClusterPicture;
    const sides = [false, true].map((side) => nodes.filter((node) => Boolean(node.isBeyondCut) === side));
    const isCut = sides.every((side) => side.length);
    this.#cutX = isCut ? Math.round(WIDTH * Math.min(0.66, Math.max(0.34, sides[0].length / nodes.length))) : 0;
    const areas = isCut ? [[sides[0], 0, this.#cutX], [sides[1], this.#cutX, WIDTH]] : [[nodes, 0, WIDTH]];
    const margin = nodes.length > 12 ? 16 : 50;
    this.#places.clear();
    for (const [side, left, right] of areas) {
      const rim = side.filter((node) => !node.isCenter);
      const [radiusX, radiusY] = [Math.min(170, (right - left) / 2 - margin), HEIGHT / 2 - margin];
      const radius = Math.min(nodes.length > 12 ? 12 : 21, (0.85 * Math.PI * Math.min(radiusX, radiusY)) / rim.length);
      const shiftY = rim.length === 3 ? radiusY / 5 : -4;
      for (const node of side) {
        const reach = node.isCenter || side.length === 1 ? 0 : 1;
        const angle = (2 * Math.PI * rim.indexOf(node)) / rim.length || 0;
        this.#places.set(node.address, {
          x: Math.round((left + right) / 2 + reach * radiusX * Math.sin(angle)),
          y: Math.round(HEIGHT / 2 + shiftY - reach * radiusY * Math.cos(angle)),
          radius: node.isCenter ? 21 : radius,
          color: node.color,
          isBeyondCut: isCut && Boolean(node.isBeyondCut),
        });
      }
    }
  }

  #drawCut(label) {
    const zigzag = Array.from({ length: 18 }, (_, step) => `${this.#cutX + (step % 2 ? 6 : -6)} ${22 + step * 16}`);
    return [createSvg("path", { d: `M${zigzag.join("L")}` }), createSvg("text", { x: this.#cutX, y: 9 }, label)];
  }

  static #createNode() {
    const lease = createSvg("circle", { class: "lease", pathLength: 1, transform: "rotate(-90)" });
    const texts = ["label", "caption"].map((name) => createSvg("text", { class: name }));
    return createSvg("g", {}, createSvg("title", {}), createSvg("circle", { class: "halo" }), lease, createSvg("circle", { class: "body" }), ...texts);
  }

  #drawNode(group, node) {
    const { x, y, radius } = this.#places.get(node.address);
    const [title, halo, lease, body, label, caption] = group.children;
    const isLarge = radius > 12;
    setAttributes(group, { class: `node ${node.tone}`, transform: `translate(${x} ${y})` });
    setAttributes(halo, { r: radius + (isLarge ? 7 : 1) });
    setAttributes(lease, { r: radius + 4, "stroke-dashoffset": (1 - (node.lease ?? 0)).toFixed(2) });
    setAttributes(body, { r: radius, fill: node.color });
    setAttributes(label, { "font-size": Math.max(8, radius * 0.75).toFixed(1) });
    setAttributes(caption, { y: radius + 18 });
    setText(title, [node.name, node.caption].filter(Boolean).join(": "));
    setText(label, node.label);
    setText(caption, isLarge ? node.caption : "");
  }
}
