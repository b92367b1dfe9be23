// Draws the graph of a workflow type as SVG, with the position of one run.
"use strict";

const LINE_HEIGHT = 17;
const STEP_PADDING = 12;
const MIN_STEP_WIDTH = 110;
const MAX_TEXT_WIDTH = 210;
const MAX_DRAWN_BRANCHES = 8;
const SELF_LOOP_WIDTH = 30;
const MIN_SCALE = 0.8; // A graph that would have to shrink further scrolls instead.
const FONTS = { name: "600 13px", detail: "400 11px" };
const KIND_LABELS = { WAIT: "waits for a signal", CHOICE: "choice", PARALLEL: "parallel", FOR_EACH: "for each item" };
const PHASE_TONES = { running: "active", waiting: "active", undoing: "doubt", stuck: "bad", done: "good", undone: "doubt" };

const textRuler = document.createElement("canvas").getContext("2d");

/** Returns one line of text, shortened to fit into a step, with its width. */
function fitLine(text, style) {
  textRuler.font = `${FONTS[style]} ${getComputedStyle(document.body).fontFamily}`;
  const characters = [...text].slice(0, 80);
  let shown = characters.join("");
  while (textRuler.measureText(shown).width > MAX_TEXT_WIDTH) {
    characters.pop();
    shown = `${characters.join("")}…`;
  }
  return { text: shown, style, width: textRuler.measureText(shown).width };
}

/** Returns the step that a run is at. The status may name a branch of it, as in `prepare/charge`. */
function findCurrentStep(graph, run) {
  const path = run.status.step;
  const isParent = (step) => ["PARALLEL", "FOR_EACH"].includes(step.kind) && path.startsWith(`${step.name}/`);
  return graph.steps.find((step) => step.name === path) ?? graph.steps.find(isParent);
}

function describePosition(run) {
  return run.status.phase + (run.pass > 1 ? ` · pass ${run.pass}` : "");
}

function describeBranches(step, run, isCurrent) {
  const phases = step.parts.map((name) => run?.branches.find(({ path }) => path === `${step.name}/${name}`)?.phase);
  // A run lists only its active branches. The others are known to be done only if the count covers them all.
  const idle = run?.completedBranchCount >= phases.filter((phase) => !phase).length ? "done" : "inactive";
  const lines = step.parts
    .slice(0, MAX_DRAWN_BRANCHES)
    .map((name, index) => (isCurrent && run.branchCount ? `${truncate(name, 22)}: ${phases[index] ?? idle}` : name));
  const unlisted = step.parts.length - lines.length;
  return [...lines.map((line) => `• ${line}`), ...(unlisted ? [`and ${unlisted} more`] : [])];
}

/** A choice has no effect, so a run does not list it as completed. Only the history shows that it was made. */
function hasCompleted(step, run) {
  if (step.kind === "CHOICE") {
    return !["undoing", "undone"].includes(run.status.phase) && run.history.some((event) => event.step === step.name);
  }
  return run.completedSteps.includes(step.name);
}

function toStepNode(step, run, isCurrent) {
  const isCompleted = !isCurrent && Boolean(run) && hasCompleted(step, run);
  const traits = [KIND_LABELS[step.kind], step.isConditional && "conditional", step.hasCompensation && "has undo"];
  const hasProgress = isCurrent && run.branchCount > 0;
  const details = [
    traits.filter(Boolean).join(" · "),
    ...(step.kind === "PARALLEL" ? describeBranches(step, run, isCurrent) : []),
    hasProgress ? `${formatNumber(run.completedBranchCount)} of ${formatNumber(run.branchCount)} completed` : "",
  ];
  const lines = [
    fitLine((isCompleted ? "✓ " : "") + step.name, "name"),
    ...(isCurrent ? [{ ...fitLine(describePosition(run), "detail"), style: "detail position" }] : []),
    ...details.filter(Boolean).map((text) => fitLine(text, "detail")),
  ];
  return {
    title: step.name,
    className: `step ${isCurrent ? `current ${PHASE_TONES[run.status.phase]}` : isCompleted ? "completed good" : ""}`,
    lines,
    progress: hasProgress ? run.completedBranchCount / run.branchCount : null,
    width: Math.max(MIN_STEP_WIDTH, ...lines.map((line) => line.width + 2 * STEP_PADDING)),
    height: lines.length * LINE_HEIGHT + 16 + (hasProgress ? 8 : 0),
    radius: 8,
    margin: 0,
  };
}

function toTerminalNode(name, isReached) {
  const className = `terminal ${isReached ? "completed good" : ""}`;
  return { title: name, className, lines: [fitLine(name, "detail")], progress: null, width: 84, height: 26, radius: 13, margin: 0 };
}

/** Returns the drawing of `graph`. `run` is null if only the type is shown. */
function drawGraph(graph, run) {
  const current = run && findCurrentStep(graph, run);
  const steps = new Map(graph.steps.map((step) => [step.name, toStepNode(step, run, step === current)]));
  const end = toTerminalNode("end", run?.status.phase === "done");
  const nodes = [toTerminalNode("start", Boolean(run)), ...steps.values(), end];
  const edges = [
    { from: nodes[0], to: nodes[1], label: "", isFailure: false },
    ...graph.edges.map((edge) => ({ ...edge, from: steps.get(edge.from), to: steps.get(edge.to) ?? end })),
  ];
  for (const edge of edges) {
    edge.line = fitLine(edge.label, "detail");
    edge.labelWidth = edge.label ? edge.line.width + 8 : 0;
    edge.labelHeight = edge.label ? LINE_HEIGHT : 0;
  }
  const selfLoops = nodes.map((node) => edges.filter((edge) => edge.from === node && edge.to === node));
  nodes.forEach((node, index) => {
    node.margin = Math.max(0, ...selfLoops[index].map((edge) => SELF_LOOP_WIDTH + edge.labelWidth));
    node.height = Math.max(node.height, selfLoops[index].length * 26 + 8 * Math.sign(selfLoops[index].length));
  });
  const links = edges.filter((edge) => edge.from !== edge.to);
  const size = layOutGraph(nodes, links);
  const [width, height] = [Math.ceil(size.width) + 8, Math.ceil(size.height) + 8];
  const drawing = createSvg(
    "svg",
    { viewBox: `-4 -4 ${width} ${height}`, width, role: "img", "aria-label": "The steps of the workflow" },
    ...links.map(drawLink),
    ...selfLoops.flatMap((loops) => loops.map(drawSelfLoop)),
    ...nodes.map(drawNode),
  );
  drawing.style.minWidth = `${Math.round(width * MIN_SCALE)}px`;
  return drawing;
}

function drawNode({ x, y, width, height, radius, lines, progress, title, className }) {
  const left = x - width / 2;
  const textTop = y + (height - lines.length * LINE_HEIGHT - (progress === null ? 0 : 8)) / 2;
  const drawBar = (barClass, share) =>
    createSvg("rect", { class: barClass, x: left + STEP_PADDING, y: y + height - 13, width: share * (width - 2 * STEP_PADDING), height: 4, rx: 2 });
  return createSvg(
    "g",
    { class: className },
    createSvg("title", {}, title),
    createSvg("rect", { class: "box", x: left, y, width, height, rx: radius }),
    ...lines.map((line, index) => drawLine(line, x, textTop + (index + 0.5) * LINE_HEIGHT)),
    ...(progress === null ? [] : [drawBar("track", 1), drawBar("progress", progress)]),
  );
}

const drawLine = (line, x, y) => createSvg("text", { class: line.style, x, y }, line.text);

function drawLink(edge) {
  const points = edge.isLoop ? [...edge.points].reverse() : edge.points;
  const curves = points.slice(1).map(({ x, y }, index) => {
    const middle = (points[index].y + y) / 2;
    return `C${points[index].x},${middle} ${x},${middle} ${x},${y}`;
  });
  const tip = points.at(-1);
  const arrow = `M${tip.x},${tip.y} l-4,${edge.isLoop ? 7 : -7} h8 z`;
  const { x, y, height } = edge.labelBox;
  return drawEdge(edge, `M${points[0].x},${points[0].y} ${curves.join(" ")}`, arrow, x, y + height / 2);
}

function drawSelfLoop(edge, index, loops) {
  const x = edge.from.x + edge.from.width / 2;
  const y = edge.from.y + (edge.from.height * (index + 0.5)) / loops.length;
  const path = `M${x},${y - 7} h18 a7,7 0 0 1 0,14 h-18`;
  return drawEdge({ ...edge, isLoop: true }, path, `M${x},${y + 7} l7,-4 v8 z`, x + SELF_LOOP_WIDTH + edge.labelWidth / 2, y);
}

function drawEdge({ isLoop, isFailure, label, line, labelWidth, labelHeight }, path, arrow, x, y) {
  const background = { class: "label", x: x - labelWidth / 2, y: y - labelHeight / 2, width: labelWidth, height: labelHeight };
  return createSvg(
    "g",
    { class: `edge ${isLoop ? "loop" : ""} ${isFailure ? "failure" : ""}` },
    createSvg("path", { class: "line", d: path }),
    createSvg("path", { class: "arrow", d: arrow }),
    ...(label ? [createSvg("rect", background), drawLine(line, x, y)] : []),
  );
}
