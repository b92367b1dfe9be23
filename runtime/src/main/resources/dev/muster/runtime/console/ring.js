// The hash ring of one entity type: every shard in its owner's color, its entities inside, and recent moves outside.
"use strict";

class Ring {
  static MAX_DOTS_PER_SHARD = 5;
  static MAX_SHARDS_WITH_DETAIL = 512;

  #layers = { owners: createSvg("g", {}), leaving: createSvg("g", {}) };
  #figure = createSvg("text", { class: "figure", y: -8 });
  #unit = createSvg("text", { class: "unit", y: 20 });
  #legend = createElement("ul", "owners");
  #lastOwners = []; // The last known owner of each shard.
  #ownersBefore = []; // The same before the shards moved for the current members.
  #membersOfMoves = "";
  #drawn = "";

  constructor(container) {
    this.svg = createSvg("svg", { class: "ring", viewBox: "-150 -150 300 300", role: "img" }, ...Object.values(this.#layers), this.#figure, this.#unit);
    container.append(this.svg, this.#legend);
    for (const event of ["pointerover", "pointerleave", "focusin", "focusout"]) {
      this.#legend.addEventListener(event, ({ target }) => this.#emphasize(/over|in/.test(event) ? target.closest("li")?.dataset.key : undefined));
    }
  }

  /**
   * Draws the ring, and returns the number of shards that have moved since the members last changed.
   *
   * `entities` has a count for each shard, and `styleOf` returns the { name, color } of an owner's address.
   */
  show({ owners, ownerOfShard }, entities, members, styleOf) {
    const current = ownerOfShard.map((index) => owners[index] ?? "");
    this.#trackMoves(current, members.map((member) => member.uid).sort().join(), styleOf);
    const hasMoved = (shard) => this.#ownersBefore[shard] && this.#ownersBefore[shard] !== this.#lastOwners[shard];
    const moved = current.filter((_, shard) => hasMoved(shard)).length;
    const content = JSON.stringify([current, entities, moved, owners.map(styleOf)]);
    if (content !== this.#drawn) {
      this.#drawn = content;
      const shares = [...Ring.#groupShards(current, () => true)].map(([owner, shards]) => {
        return { owner, shards, ...(owner ? styleOf(owner) : { name: "not in use", color: "var(--line)" }) };
      });
      shares.sort((a, b) => !a.owner - !b.owner || a.name.localeCompare(b.name, "en", { numeric: true }));
      this.#drawShares(shares, entities, hasMoved);
      setText(this.#figure, formatNumber(moved || current.length));
      setText(this.#unit, moved ? `of ${formatCount(current.length, "shard")} moved` : "shards");
      setAttributes(this.svg, { "aria-label": `${this.#figure.textContent} ${this.#unit.textContent}` });
    }
    return moved;
  }

  #trackMoves(current, members, styleOf) {
    const previous = this.#lastOwners.length === current.length ? this.#lastOwners : current;
    const leaving = Ring.#groupShards(previous, (shard) => previous[shard] && current[shard] && previous[shard] !== current[shard]);
    if (leaving.size && members !== this.#membersOfMoves) {
      this.#membersOfMoves = members;
      this.#ownersBefore = previous;
    }
    this.#lastOwners = current.map((owner, shard) => owner || previous[shard]);
    for (const [owner, shards] of prefersReducedMotion() ? [] : leaving) {
      const arcs = createSvg("path", { class: "shards", stroke: styleOf(owner).color, d: Ring.#arcs(shards, current.length, 114) });
      this.#layers.leaving.append(arcs);
      arcs.animate([{}, { transform: "scale(1.25)", opacity: 0 }], { duration: 1200, easing: "ease-in" }).onfinish = () => arcs.remove();
    }
  }

  #drawShares(shares, entities, hasMoved) {
    const count = this.#lastOwners.length;
    const entitiesPerDot = Math.ceil(Math.max(1, ...entities) / Ring.MAX_DOTS_PER_SHARD);
    const dotsOf = (shard) =>
      Array.from({ length: Math.ceil(entities[shard] / entitiesPerDot) }, (_, dot) => `M${Ring.#point((shard + 0.5) / count, 96 - 5 * dot)}h0`).join("");
    const createGroup = () => createSvg("g", {}, ...["shards", "moved", "entities"].map((name) => createSvg("path", { class: name })));
    updateKeyed(this.#layers.owners, shares, (share) => share.owner, createGroup, (group, { shards, color }) => {
      const [all, moved, dots] = group.children;
      group.style.stroke = color;
      all.setAttribute("d", Ring.#arcs(shards, count, 114));
      moved.setAttribute("d", Ring.#arcs(shards.filter(hasMoved), count, 135));
      dots.setAttribute("d", count > Ring.MAX_SHARDS_WITH_DETAIL ? "" : shards.map(dotsOf).join(""));
    });
    const createItem = () => Object.assign(createElement("li", "dot", createElement("span", ""), " ", createElement("b", "")), { tabIndex: -1 });
    updateKeyed(this.#legend, shares, (share) => share.owner, createItem, (item, { name, color, shards }) => {
      withTone(color, item);
      setText(item.firstChild, name);
      setText(item.lastChild, formatNumber(shards.length));
    });
  }

  #emphasize(owner) {
    for (const group of this.#layers.owners.children) {
      group.classList.toggle("dimmed", owner !== undefined && group.dataset.key !== owner);
    }
  }

  static #groupShards(ownerOfShard, isIncluded) {
    const groups = new Map();
    ownerOfShard.forEach((owner, shard) => {
      if (isIncluded(shard)) {
        (groups.get(owner) ?? groups.set(owner, []).get(owner)).push(shard);
      }
    });
    return groups;
  }

  static #arcs(shards, count, radius) {
    const width = count > Ring.MAX_SHARDS_WITH_DETAIL ? 1 : 0.88;
    const arc = (shard) => `M${Ring.#point(shard / count, radius)}A${radius} ${radius} 0 ${count === 1 ? 1 : 0} 1 ${Ring.#point((shard + width) / count, radius)}`;
    return shards.map(arc).join("");
  }

  static #point(turns, radius) {
    return `${(radius * Math.sin(2 * Math.PI * turns)).toFixed(2)} ${(-radius * Math.cos(2 * Math.PI * turns)).toFixed(2)}`;
  }
}
