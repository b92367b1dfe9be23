// DOM and formatting helpers. Data from the node is always inserted as text, never as markup.
"use strict";

const element = (id) => document.getElementById(id);

function createElement(name, className, ...children) {
  const created = document.createElement(name);
  created.className = className;
  created.append(...children);
  return created;
}

function createSvg(name, attributes, ...children) {
  const created = document.createElementNS("http://www.w3.org/2000/svg", name);
  setAttributes(created, attributes);
  created.append(...children);
  return created;
}

function setAttributes(target, attributes) {
  Object.entries(attributes).forEach(([key, value]) => target.getAttribute(key) !== `${value}` && target.setAttribute(key, value));
}

/** Sets the text of an element or an id. Skips unchanged text, which keeps the selection and is not announced again. */
function setText(target, text) {
  const found = typeof target === "string" ? element(target) : target;
  if (found.textContent !== text) {
    found.textContent = text;
  }
}

/** Keeps one child for each value. A child lasts as long as its key, and so keeps its focus and its animations. */
function updateKeyed(parent, values, keyOf, create, update) {
  const keys = new Set(values.map(keyOf));
  [...parent.children].filter((child) => !keys.has(child.dataset.key)).forEach((child) => child.remove());
  const existing = new Map([...parent.children].map((child) => [child.dataset.key, child]));
  values.forEach((value, index) => {
    const child = existing.get(keyOf(value)) ?? create(value);
    setAttributes(child, { "data-key": keyOf(value) });
    update(child, value);
    if (parent.children[index] !== child) {
      parent.insertBefore(child, parent.children[index] ?? null);
    }
  });
}

/** Makes `rows` the children of an element; existing children that are equal to a row are reused. */
function setChildren(id, rows) {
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

const formatNumber = (value) => (value < 10 ? TENTHS : WHOLE).format(value);
const formatCount = (count, noun) => `${formatNumber(count)} ${noun}${count === 1 ? "" : "s"}`;
const formatTime = (time) => new Date(time).toLocaleTimeString("en", { hourCycle: "h23", timeStyle: "medium" });

/** Formats a time, with its date unless that is today. */
function formatMoment(time) {
  const date = new Date(time);
  const isToday = date.toDateString() === new Date().toDateString();
  return isToday ? formatTime(date) : `${date.toLocaleDateString("en", { dateStyle: "medium" })}, ${formatTime(date)}`;
}

function truncate(text, maxLength = 200) {
  const characters = [...text];
  return characters.length > maxLength ? `${characters.slice(0, maxLength).join("")}…` : text;
}

const INVISIBLE = /[\p{C}\p{DI}]|(?! )\p{Z}|(?<= ) /gu;
const escapeUnits = (text) => text.replace(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
const escapeInvisible = (text) => text.replace(INVISIBLE, escapeUnits);

/** An id that could not be retyped from its appearance becomes a JSON string. `parseId` reverses this. */
function formatId(id) {
  const isComposed = id === id.normalize();
  if (isComposed && id === escapeInvisible(id) && !/^[ "]| $/.test(id)) {
    return id;
  }
  return escapeInvisible(JSON.stringify(id)).replace(/[^ -~]/g, (unit) => (isComposed ? unit : escapeUnits(unit)));
}

function parseId(text) {
  try {
    return text.startsWith('"') ? JSON.parse(text) : text;
  } catch {
    return text;
  }
}

const createId = (id) => createElement("code", "", formatId(truncate(id)));

function formatDuration(millis) {
  if (millis === null || millis === undefined) {
    return "–";
  }
  return millis < 1000 ? `${TWO_DIGITS.format(millis)} ms` : `${formatNumber(millis / 1000)} s`;
}

function formatBytes(bytes) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${formatNumber(bytes / 1024 ** power)} ${units[power]}`;
}

/** Creates a table row with a heading and one cell per figure. */
function tableRow(heading, figures) {
  const name = createElement("th", "", heading);
  name.scope = "row";
  return createElement("tr", "", name, ...figures.map((figure) => createElement("td", "", figure)));
}

function withTone(color, target) {
  target.style.setProperty("--tone", color);
  return target;
}

/** Creates a horizontal bar with one segment per part, whose width is proportional to the part's `size`. */
function stackedBar(parts) {
  const created = createElement("div", "bar", ...parts.map((part) => {
    const piece = withTone(part.color, createElement("span", ""));
    piece.style.flexGrow = part.size;
    return piece;
  }));
  created.ariaHidden = "true";
  return created;
}

/** Creates a line chart of `values`, scaled from zero to their maximum. */
function sparkline(values) {
  const highest = Math.max(1, ...values);
  const points = values.map((value, index) => `${index},${1 - value / highest}`).join(" ");
  const viewBox = `0 0 ${Math.max(1, values.length - 1)} 1`;
  return createSvg("svg", { viewBox, preserveAspectRatio: "none" }, createSvg("polyline", { points }));
}
