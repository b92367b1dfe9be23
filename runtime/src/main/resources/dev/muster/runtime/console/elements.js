// How text and figures get into the page. Whatever a node says becomes a text node, never markup.
"use strict";

const element = (id) => document.getElementById(id);

function make(name, className, ...children) {
  const made = document.createElement(name);
  made.className = className;
  made.append(...children);
  return made;
}

/** Leaves alone what has not changed, so that a selection stays and a screen reader is not told twice. */
function write(id, text) {
  if (element(id).textContent !== text) {
    element(id).textContent = text;
  }
}

/** Makes `rows` the children of an element; those that are there already stay. */
function fill(id, rows) {
  const list = element(id);
  const old = [...list.children];
  const wanted = rows.map((row) => {
    const same = old.findIndex((other) => other.isEqualNode(row));
    return same < 0 ? row : old.splice(same, 1)[0];
  });
  old.forEach((row) => row.remove());
  wanted.forEach((row, index) => {
    if (list.children[index] !== row) {
      list.insertBefore(row, list.children[index] ?? null);
    }
  });
}

const WHOLE = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const TENTHS = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const TWO_DIGITS = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });

const number = (value) => (value < 10 ? TENTHS : WHOLE).format(value);
const counted = (count, noun) => `${number(count)} ${noun}${count === 1 ? "" : "s"}`;
const clock = (time) => new Date(time).toLocaleTimeString("en", { hourCycle: "h23", timeStyle: "medium" });

function duration(millis) {
  if (millis === null || millis === undefined) {
    return "–";
  }
  return millis < 1000 ? `${TWO_DIGITS.format(millis)} ms` : `${number(millis / 1000)} s`;
}

/** Parts side by side, each as wide as its `size`. */
function bar(parts) {
  const made = make("div", "bar", ...parts.map((part) => {
    const piece = make("span", part.tone);
    piece.style.flexGrow = part.size;
    return piece;
  }));
  made.ariaHidden = "true";
  return made;
}

/** A line through `values`, from zero to the highest of them. */
function trend(values) {
  const namespace = "http://www.w3.org/2000/svg";
  const highest = Math.max(1, ...values);
  const line = document.createElementNS(namespace, "polyline");
  line.setAttribute("points", values.map((value, index) => `${index},${1 - value / highest}`).join(" "));
  const chart = document.createElementNS(namespace, "svg");
  chart.setAttribute("viewBox", `0 0 ${Math.max(1, values.length - 1)} 1`);
  chart.setAttribute("preserveAspectRatio", "none");
  chart.append(line);
  return chart;
}
