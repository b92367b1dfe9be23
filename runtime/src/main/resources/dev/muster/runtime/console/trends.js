// Charts of the last half minute, for a member's suspicion level and for a node's lease.
"use strict";

class Trend {
  static SPAN_MILLIS = 30000;
  static MAX_GAP_MILLIS = 3000;
  /** The suspicion level at the top of its chart. Higher levels are clipped. */
  static MAX_SUSPICION = 8;

  #samples = [];
  #area = createSvg("path", { class: "area" });
  #line = createSvg("path", { class: "line" });
  #threshold = createSvg("path", { class: "threshold" });
  #value = createElement("span", "value");
  #longestLeaseMillis = 1;

  constructor() {
    const attributes = { viewBox: "0 0 300 30", preserveAspectRatio: "none", "aria-hidden": "true" };
    this.element = createElement("div", "trend", createSvg("svg", attributes, this.#area, this.#threshold, this.#line), this.#value);
  }

  /** Adds a suspicion level, or a gap if `member` is missing. */
  addSuspicion(member, threshold) {
    const tone = { suspect: "doubt", unreachable: "bad" }[member?.liveness] ?? "active";
    this.#add(member && member.suspicion / Trend.MAX_SUSPICION, tone, member ? `φ ${member.suspicion.toFixed(1)}` : "–");
    if (member) {
      setAttributes(this.#threshold, { d: `M0 ${Trend.#y(threshold / Trend.MAX_SUSPICION)}H300` });
    }
  }

  /** Adds the time that is left of a lease, or a gap if that is missing. Returns the share that is left. */
  addLease(millis) {
    this.#longestLeaseMillis = Math.max(this.#longestLeaseMillis, millis ?? 0);
    const share = millis === null || millis === undefined ? undefined : millis / this.#longestLeaseMillis;
    this.#add(share, millis === 0 ? "bad" : "good", millis ? `${(millis / 1000).toFixed(1)} s` : millis === 0 ? "none" : "–");
    return share;
  }

  #add(share, tone, text) {
    const now = performance.now();
    this.#samples = [...this.#samples.filter(({ at }) => now - at < Trend.SPAN_MILLIS), ...(share === undefined ? [] : [{ at: now, share }])];
    const runs = [];
    this.#samples.forEach((sample, index) => {
      if (index === 0 || sample.at - this.#samples[index - 1].at > Trend.MAX_GAP_MILLIS) {
        runs.push([]);
      }
      runs.at(-1).push([(300 - (300 * (now - sample.at)) / Trend.SPAN_MILLIS).toFixed(1), Trend.#y(sample.share)]);
    });
    this.#line.setAttribute("d", runs.map((points) => `M${points.join("L")}`).join(""));
    this.#area.setAttribute("d", runs.map((points) => `M${points[0][0]},29L${points.join("L")}V29`).join(""));
    setAttributes(this.element, { class: `trend ${tone}` });
    setText(this.#value, text);
  }

  static #y(share) {
    return (29 - 28 * Math.min(1, share)).toFixed(1);
  }
}
