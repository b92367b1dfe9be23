// The list of orders. It watches one page of a view, and opens another watch for each other page or stage.
import { dollars, element, listenWhileVisible, newRequest, onSingleClick, post, showConnection } from "./page.js";

const STAGES = {
  HELD: "Held",
  WAITING: "Waiting for the payment provider",
  WORKING: "In progress",
  SOLD: "Sold",
  CANCELED: "Canceled",
};
let tokens = []; // The token of each page after the first, up to the current one.
let nextToken = null;
let stopWatching = () => {};

function watchPage(newTokens) {
  tokens = newTokens;
  const query = new URLSearchParams({ after: tokens.at(-1) ?? "" });
  if (element("stage").value) {
    query.set("stage", element("stage").value);
  }
  element("newer").disabled = tokens.length === 0;
  element("older").disabled = true;
  element("orders").replaceChildren(); // They belong to another page or stage.
  element("empty").hidden = true;
  element("page").textContent = `Page ${tokens.length + 1}`;
  stopWatching();
  stopWatching = listenWhileVisible(`/live/orders?${query}`, {
    message: showPage,
    restarted: () => showConnection("doubt", "Connecting…"),
    disconnected: () => showConnection("doubt", "Reconnecting…"),
    // A release that changes the view's indexes may refuse the tokens of the previous one.
    refused: () => (tokens.length > 0 ? watchPage([]) : showConnection("bad", "Not available")),
  });
}

function showPage({ rows, next, failedEntities }) {
  showConnection("good", failedEntities > 0 ? `Live, except for ${failedEntities} orders` : "Live");
  element("orders").replaceChildren(...rows.map(createRow));
  element("empty").hidden = rows.length > 0;
  element("older").disabled = next === null;
  nextToken = next;
}

function createRow({ id, value: { since, customer, concert, seats, cents, stage } }) {
  const row = Object.assign(document.createElement("tr"), { title: id, className: stage.toLowerCase() });
  const time = new Date(since).toLocaleTimeString();
  for (const text of [time, customer, concert, seats.join(", "), dollars(cents), STAGES[stage]]) {
    row.insertCell().textContent = text; // Customers choose some of these, so they must never be parsed as HTML.
  }
  return row;
}

element("stage").append(...Object.entries(STAGES).map(([stage, text]) => new Option(text, stage)));
element("stage").onchange = () => watchPage([]);
element("newer").onclick = () => watchPage(tokens.slice(0, -1));
element("older").onclick = () => watchPage([...tokens, nextToken]);
onSingleClick("rush", async () => {
  element("rush").disabled = true;
  element("message").textContent = await post(newRequest("/rush"));
  element("rush").disabled = false;
});
watchPage([]);
