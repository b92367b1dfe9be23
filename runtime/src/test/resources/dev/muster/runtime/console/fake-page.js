// A page with one tab that contains every panel. It prints that tab's badge and whether a panel is hidden.
const elements = {};
const element = (id) =>
  (elements[id] ??= { hidden: true, addEventListener() {}, getAttribute: () => "panels", contains: () => true, querySelector: () => true });
element("tabs").children = [Object.assign(element("tab"), { lastElementChild: "badge" })];
const setText = (id, text) => (element(id).text = text);
const [setChildren, createElement, addEventListener, watchPicture, watchOpenTab] = Array(5).fill(() => {});
const [formatNumber, formatCount, formatTime, truncate, describeFailure] = Array(5).fill(String);
const location = {};
const polls = {};
const poll = (name, intervalMillis, signal, show, showFailure) => (polls[name] = { show, showFailure });

function play(name) {
  const empty = { total: 0, problems: [], views: [], subscribers: {}, gaps: {}, failedPolls: 0, sources: [], missing: [] };
  const print = () => console.log((element(`${name}-panel`).hidden ? "hidden" : "shown") + element("badge").text);
  [watchProblems, watchSubscriptions, watchEntityViews, watchSources].forEach((watch) => watch());
  polls[name].show({ ...empty, missing: ["a member"] });
  print();
  polls[name].show(empty);
  print();
  polls[name].showFailure(new Error());
  print();
}
