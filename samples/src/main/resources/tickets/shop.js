// The seat map. Buttons only send requests; the seats, the account and the order change when a watch reports it.
import { dollars, element, listenWhileVisible, newId, newRequest, onSingleClick, post, showConnection } from "./page.js";

// The customer, the orders and the request in progress last as long as the tab, so that a reload loses nothing.
const session = JSON.parse(sessionStorage.getItem("shop")) ?? { customer: newId(), orders: [], pending: null };
const saveSession = () => sessionStorage.setItem("shop", JSON.stringify(session));
const latestOrder = () => session.orders.at(-1);
let orderBySeat = {};
let tickets = [];
let stage = "ended"; // Of the latest order: "working", "held" or "ended". A customer has one open order at a time.
let stopWatchingOrder = () => {};

for (const row of "ABCD") {
  for (let number = 1; number <= 6; number++) {
    const label = document.createElement("label");
    const seat = Object.assign(document.createElement("input"), { type: "checkbox", value: row + number });
    label.append(seat, seat.value);
    element("seats").append(label);
  }
}
const seats = [...element("seats").elements];

function render() {
  for (const seat of seats) {
    const order = orderBySeat[seat.value];
    // Only a ticket proves that a seat has been paid for.
    const kind = tickets.includes(`jazz ${seat.value}`) ? "mine" : !order ? "" : session.orders.includes(order) ? "held" : "taken";
    seat.disabled = Boolean(kind);
    seat.checked &&= !kind;
    seat.parentElement.className = kind;
    seat.title = { held: "Held for you", mine: "Yours", taken: "Taken" }[kind] ?? "";
  }
  const isBusy = Boolean(session.pending);
  element("deposit").ariaDisabled = isBusy; // Unlike a disabled button, it keeps the focus.
  element("hold").disabled = isBusy || stage !== "ended";
  element("checkout").disabled = element("release").disabled = isBusy || stage !== "held";
}

function onSeats(taken) {
  showConnection("good", "Live");
  orderBySeat = taken;
  if (stage === "held" && !Object.values(taken).includes(latestOrder())) {
    watchOrder(); // The hold has expired.
  }
  render();
}

function onAccount(account) {
  element("balance").textContent = dollars(account.cents);
  tickets = account.tickets;
  if (stage === "held") {
    watchOrder(); // The order may have been checked out elsewhere, as with curl.
  }
  render();
}

/** Watches the latest order while it is changing. A hold can last minutes, so it does not keep a connection. */
function watchOrder() {
  stopWatchingOrder();
  stopWatchingOrder = listenWhileVisible(`/orders/${latestOrder()}/status`, { message: onOrder });
}

function onOrder({ phase, step, reason }) {
  const ending = { NEW: "", DONE: "Sold to you", UNDONE: `Canceled: ${reason}` }[phase];
  stage = ending !== undefined ? "ended" : phase === "WAITING" && step === "check out" ? "held" : "working";
  const progress = step === "transfer" ? "Waiting for the payment provider" : "Working…";
  element("order").textContent = ending ?? (stage === "held" ? "Held for ten minutes" : progress);
  if (stage !== "working") {
    stopWatchingOrder();
  }
  render();
}

/** Stores a request before it is sent, so that the page repeats it with the same key after a reload. */
async function send(request) {
  session.pending = request;
  saveSession();
  element("message").textContent = "";
  if (request.changesOrder) {
    stopWatchingOrder();
    stage = "working";
    element("order").textContent = "Working…";
    element("order").focus(); // The button is about to be disabled.
  }
  render();
  element("message").textContent = (await post(request)) || (request.successText ?? "");
  session.pending = null;
  saveSession();
  if (request.changesOrder) {
    watchOrder();
  }
  render();
}

const changeOrder = (suffix) => send({ ...newRequest(`/orders/${latestOrder()}${suffix}`), changesOrder: true });

element("seats").onchange = () => (element("message").textContent = "");
onSingleClick("checkout", () => changeOrder("/checkout"));
onSingleClick("release", () => changeOrder("/cancel"));
onSingleClick("deposit", () => {
  if (!session.pending) {
    send({ ...newRequest(`/customers/${session.customer}/deposit?cents=10000`), successText: "Deposited $100." });
  }
});
onSingleClick("hold", () => {
  const chosen = seats.filter((seat) => seat.checked).map((seat) => seat.value);
  if (chosen.length === 0) {
    element("message").textContent = "Choose some seats first.";
    return;
  }
  session.orders.push(newId());
  changeOrder(`?${new URLSearchParams({ customer: session.customer, concert: "jazz", seats: chosen })}`);
});

saveSession();
listenWhileVisible("/concerts/jazz/seats", {
  message: onSeats,
  restarted: () => showConnection("doubt", "Connecting…"),
  disconnected: () => showConnection("doubt", "Reconnecting…"),
});
listenWhileVisible(`/customers/${session.customer}/account`, { message: onAccount, disconnected: () => (element("balance").textContent = "–") });
if (latestOrder()) {
  stage = "working";
  watchOrder();
}
if (session.pending) {
  send(session.pending);
}
render();
