// Lays out a directed graph from top to bottom in layers, after Sugiyama, Tagawa and Toda (1981). It uses no DOM.
//
// Edges that close a loop are reversed, which leaves an acyclic graph. Nodes take the even layers. An edge has a
// waypoint in every layer that it crosses, and the waypoint next to its source is as large as its label. Nodes and waypoints are
// placed by the same rule, so no edge or label can overlap a node.
"use strict";

const ITEM_GAP = 18;
const LAYER_GAP = 16;
const ARROW_ROOM = 9; // Edges run straight for this distance above and below a node.
const ORDERING_ROUNDS = 4;
const MAIN_PATH_WEIGHT = 10000;

/**
 * Gives each node a center `x` and a top `y`. Gives each edge `points` from top to bottom, a `labelBox` and `isLoop`,
 * which means that it leads upward. Returns the size of the drawing.
 *
 * A node has a `width`, a `height` and a `margin` to keep free on its right; the first is the start and the last is the
 * end. An edge has two different nodes `from` and `to`, `labelWidth`, `labelHeight` and `isFailure`.
 */
function layOutGraph(nodes, edges) {
  assignLayers(nodes, edges);
  const layers = buildLayers(nodes, edges);
  orderLayers(layers);
  const size = placeLayers(layers);
  routeEdges(nodes, edges);
  return size;
}

/** Marks the loops, and puts each node below all nodes that lead to it. */
function assignLayers(nodes, edges) {
  const path = new Set();
  const finished = new Set();
  const visit = (node) => {
    if (!finished.has(node)) {
      path.add(node);
      for (const edge of edges.filter((candidate) => candidate.from === node)) {
        edge.isLoop = path.has(edge.to);
        if (!edge.isLoop) {
          visit(edge.to);
        }
      }
      path.delete(node);
      finished.add(node);
    }
  };
  nodes.forEach(visit);
  nodes.forEach((node) => (node.layer = 0));
  for (const node of [...finished].reverse()) {
    for (const edge of edges.filter((candidate) => candidate.from === node && !candidate.isLoop)) {
      edge.to.layer = Math.max(edge.to.layer, node.layer + 2);
    }
  }
  nodes.at(-1).layer = Math.max(...nodes.slice(0, -1).map((node) => node.layer)) + 2;
}

/** Returns the edges that are drawn in a straight line: from the start, the nearest successor of each node. */
function findMainPath(start, edges) {
  const path = new Set();
  for (let node = start; node; ) {
    const [next] = edges
      .filter((edge) => edge.from === node && !edge.isLoop)
      .sort((a, b) => a.isFailure - b.isFailure || a.to.layer - b.to.layer);
    path.add(next);
    node = next?.to;
  }
  return path;
}

function buildLayers(nodes, edges) {
  const layers = Array.from({ length: nodes.at(-1).layer + 1 }, () => []);
  const add = (item) => {
    layers[item.layer].push(Object.assign(item, { above: [], below: [] }));
    return item;
  };
  nodes.forEach(add);
  const mainPath = findMainPath(nodes[0], edges);
  for (const edge of [...edges].sort((a, b) => a.isLoop - b.isLoop || mainPath.has(b) - mainPath.has(a))) {
    const [top, bottom] = edge.isLoop ? [edge.to, edge.from] : [edge.from, edge.to];
    const waypoints = Array.from({ length: bottom.layer - top.layer - 1 }, (_, index) =>
      add({ layer: top.layer + 1 + index, width: 0, height: 0, margin: 0, isWaypoint: true }),
    );
    edge.labelBox = Object.assign(waypoints.at(edge.isLoop ? -1 : 0), { width: edge.labelWidth, height: edge.labelHeight });
    edge.chain = [top, ...waypoints, bottom];
    const weight = mainPath.has(edge) ? MAIN_PATH_WEIGHT : 1;
    edge.chain.slice(1).forEach((item, index) => {
      item.above.push({ item: edge.chain[index], weight });
      edge.chain[index].below.push({ item, weight });
    });
  }
  return layers;
}

const sumOf = (items, valueOf) => items.reduce((sum, item) => sum + valueOf(item), 0);

/** Reduces crossings by sorting each layer by the mean position of each item's neighbors in the previous one. */
function orderLayers(layers) {
  const sweep = (ordered, side) => {
    for (const layer of ordered) {
      const meanOf = (item) => sumOf(item[side], (link) => link.item.order) / item[side].length;
      layer.forEach((item, index) => (item.order = item[side].length ? meanOf(item) : index));
      layer.sort((a, b) => a.order - b.order).forEach((item, index) => (item.order = index));
    }
  };
  sweep(layers, "above");
  for (let round = 0; round < ORDERING_ROUNDS; round++) {
    sweep([...layers].reverse(), "below");
    sweep(layers, "above");
  }
}

function placeLayers(layers) {
  layers.forEach((layer) => placeLayer(layer, "above"));
  straightenEdges(layers);
  layers.forEach(removeDents);
  straightenEdges(layers);
  let top = 0;
  for (const layer of layers) {
    const height = Math.max(0, ...layer.map((item) => item.height + (item.isWaypoint ? 0 : 2 * ARROW_ROOM)));
    layer.forEach((item) => Object.assign(item, { y: top + (height - item.height) / 2, top, bottom: top + height }));
    top += height + LAYER_GAP;
  }
  const items = layers.flat();
  const left = Math.min(...items.map((item) => item.x - item.width / 2));
  items.forEach((item) => (item.x -= left));
  return { width: Math.max(...items.map((item) => item.x + item.width / 2 + item.margin)), height: top - LAYER_GAP };
}

const minDistance = (left, right) => left.width / 2 + left.margin + ITEM_GAP + right.width / 2;

/** Puts each item near its neighbors on one side. Items that would overlap merge into a block and move together. */
function placeLayer(layer, side) {
  const blocks = [];
  let offset = 0;
  layer.forEach((item, index) => {
    offset += index ? minDistance(layer[index - 1], item) : 0;
    item.offset = offset;
    const weight = sumOf(item[side], (link) => link.weight) || 1;
    let block = { items: [item], weight, sum: sumOf(item[side], (link) => link.weight * link.item.x) - weight * offset };
    while (blocks.length && blocks.at(-1).sum / blocks.at(-1).weight > block.sum / block.weight) {
      const last = blocks.pop();
      block = { items: [...last.items, ...block.items], weight: last.weight + block.weight, sum: last.sum + block.sum };
    }
    blocks.push(block);
  });
  blocks.forEach((block) => block.items.forEach((item) => (item.x = block.sum / block.weight + item.offset)));
}

/** Moves a waypoint that is to one side of both its neighbors in line with the nearer one, and pushes others aside. */
function removeDents(layer) {
  for (const item of layer.filter((candidate) => candidate.isWaypoint)) {
    const neighbors = [item.above[0].item, item.below[0].item];
    const [up, down] = neighbors.map((neighbor) => neighbor.x - item.x);
    const inTheWay = up > 0 ? layer.slice(item.order + 1) : layer.slice(0, item.order).reverse();
    if (up * down > 0 && [...neighbors, ...inTheWay].every((other) => other.isWaypoint)) {
      const shift = Math.abs(up) < Math.abs(down) ? up : down;
      [item, ...inTheWay].forEach((other) => (other.x += shift));
    }
  }
}

/** Moves each waypoint above the next item of its edge if there is room, so that a long edge does not meander. */
function straightenEdges(layers) {
  for (const layer of [...layers].reverse()) {
    for (const item of [...layer, ...[...layer].reverse()]) {
      const [left, right] = [layer[item.order - 1], layer[item.order + 1]];
      const next = item.below[0]?.item;
      if (item.isWaypoint && next.isWaypoint) {
        const lowest = left ? left.x + minDistance(left, item) : -Infinity;
        item.x = Math.min(Math.max(next.x, lowest), right ? right.x - minDistance(item, right) : Infinity);
      }
    }
  }
}

/** Attaches each edge to its own point on the border of a node, as near to its waypoint as the node's width allows. */
function routeEdges(nodes, edges) {
  for (const edge of edges) {
    edge.points = edge.chain.slice(1, -1).flatMap(({ x, top, bottom }) => [{ x, y: top }, { x, y: bottom }]);
  }
  for (const node of nodes) {
    spreadPorts(node, edges.filter((edge) => edge.chain[0] === node), 0, (edge, x) =>
      edge.points.unshift({ x, y: node.y + node.height }, { x, y: node.bottom }),
    );
    spreadPorts(node, edges.filter((edge) => edge.chain.at(-1) === node), -1, (edge, x) =>
      edge.points.push({ x, y: node.top }, { x, y: node.y }),
    );
  }
}

function spreadPorts(node, edges, end, attach) {
  const reach = Math.max(0, node.width / 2 - 16);
  const gap = Math.min(14, (2 * reach) / edges.length);
  let previous = -Infinity;
  edges.sort((a, b) => a.points.at(end).x - b.points.at(end).x).forEach((edge, index) => {
    const highest = node.x + reach - gap * (edges.length - 1 - index);
    previous = Math.min(Math.max(edge.points.at(end).x, node.x - reach, previous + gap), highest);
    attach(edge, previous);
  });
}
