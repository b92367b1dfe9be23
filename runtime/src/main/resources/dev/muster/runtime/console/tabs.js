// The tabs. A panel appears once the application has used its feature, and a tab once it has a panel.
"use strict";

const tabs = [...element("tabs").children];
const panelOf = (tab) => element(tab.getAttribute("aria-controls"));
const problemCounts = new Map();
const usedPanels = new Set(["readiness", "shards", "memory", "slow"]);
const incompletePanels = new Set();

/** Opens the tab that the URL's fragment names, or else the first. */
function showTabs() {
  tabs.forEach((tab) => (tab.hidden = !panelOf(tab).querySelector("section:not([hidden])")));
  const open = tabs.find((tab) => !tab.hidden && `#${tab.value}` === location.hash) ?? tabs[0];
  const hasChanged = panelOf(open).hidden;
  for (const tab of tabs) {
    tab.ariaSelected = tab === open;
    tab.tabIndex = tab === open ? 0 : -1;
    panelOf(tab).hidden = tab !== open;
  }
  if (hasChanged) {
    watchPicture();
    watchOpenTab();
  }
}

function openTab(name) {
  history.replaceState(null, "", `#${name}`);
  showTabs();
}

function revealPanel(name, isUsed) {
  if (isUsed) {
    usedPanels.add(name);
    showPanel(name);
  }
}

function showPanel(name) {
  const isHidden = !usedPanels.has(name) && !incompletePanels.has(name);
  if (element(`${name}-panel`).hidden !== isHidden) {
    element(`${name}-panel`).hidden = isHidden;
    showTabs();
  }
}

/** A missing report may contain problems, so its panel is shown, and its tab gets a question mark. */
function markIncomplete(name, isIncomplete) {
  if (isIncomplete) {
    incompletePanels.add(name);
  } else {
    incompletePanels.delete(name);
  }
  showPanel(name);
  showBadges();
}

/** Shows a panel's number of problems on its tab, so that a closed tab hides none. */
function countProblems(name, count) {
  problemCounts.set(name, count);
  showBadges();
}

function showBadges() {
  for (const tab of tabs) {
    const total = [...problemCounts].reduce((sum, [panel, problems]) => sum + (panelOf(tab).contains(element(panel)) ? problems : 0), 0);
    const isIncomplete = [...incompletePanels].some((panel) => panelOf(tab).contains(element(panel)));
    setText(tab.lastElementChild, (total ? formatNumber(total) : "") + (isIncomplete ? "?" : ""));
    tab.title = isIncomplete ? "A report is missing" : "";
  }
}

tabs.forEach((tab) => tab.addEventListener("click", () => openTab(tab.value)));
addEventListener("hashchange", showTabs);
element("tabs").addEventListener("keydown", ({ key, target }) => {
  const shown = tabs.filter((tab) => !tab.hidden);
  const index = { ArrowLeft: shown.indexOf(target) - 1, ArrowRight: shown.indexOf(target) + 1, Home: 0, End: -1 }[key];
  if (index !== undefined) {
    const next = shown.at(index % shown.length);
    openTab(next.value);
    next.focus();
  }
});
