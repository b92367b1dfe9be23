// The seat map. Buttons only send requests; seats and the order's status change when a watch reports it.
import { call } from "./muster-events.js";
import { element, listenWhileVisible, showConnection } from "./page.js";

const newId = () => crypto.getRandomValues(new Uint32Array(2)).join("-");
// The customer and the orders last as long as the tab, so that a reload loses nothing.
const session = JSON.parse(sessionStorage.getItem("shop")) ?? { customer: newId(), orders: [] };
const saveSession = () => sessionStorage.setItem("shop", JSON.stringify(session));
let orderBySeat = {};
let openOrder = null; // The latest order, until it has ended. A customer has one at a time.
let stopWatchingOrder = null;
let isRequestPending = false;

for (const row of "ABCD") {
  for (let number = 1; number <= 6; number++) {
    const label = document.createElement("label");
    const seat = Object.assign(document.createElement("input"), { type: "checkbox", value: row + number });
    label.append(seat, seat.value);
    element("seats").append(label);
  }
}
const seats = [...element("seats").elements];

function onSeats(taken) {
  showConnection("good", "Live");
  orderBySeat = taken;
  if (openOrder && !stopWatchingOrder && !isRequestPending && !Object.values(taken).includes(openOrder)) {
    watchOrder(openOrder); // The hold has expired.
  }
  showSeats();
}

function showSeats() {
  for (const seat of seats) {
    const order = orderBySeat[seat.value];
    seat.disabled = Boolean(order);
    seat.checked &&= !order;
    seat.parentElement.className = !order ? "" : order === openOrder ? "held" : session.orders.includes(order) ? "mine" : "taken";
    seat.title = { held: "Held for you", mine: "Yours", taken: "Taken" }[seat.parentElement.className] ?? "";
  }
  element("hold").disabled = Boolean(openOrder);
}

/** Watches an order while it is changing. A hold can last minutes, so it does not keep a connection. */
function watchOrder(order) {
  unwatchOrder();
  openOrder = order;
  element("checkout").disabled = element("release").disabled = true;
  stopWatchingOrder = listenWhileVisible(`/orders/${order}/status`, { message: showOrder });
  showSeats();
}

function unwatchOrder() {
  stopWatchingOrder?.();
  stopWatchingOrder = null;
}

function showOrder({ phase, step, reason }) {
  const isHeld = phase === "WAITING" && step === "check out";
  const hasEnded = ["NEW", "DONE", "UNDONE"].includes(phase);
  const waitingText = isHeld ? "Held for ten minutes" : "Waiting for the payment provider";
  const texts = { NEW: "", WAITING: waitingText, DONE: "Sold to you", UNDONE: `Canceled: ${reason}` };
  element("order").textContent = texts[phase] ?? `Working… ${step}`;
  element("checkout").disabled = element("release").disabled = !isHeld;
  if (hasEnded || (isHeld && !isRequestPending)) {
    unwatchOrder();
  }
  openOrder = hasEnded ? null : openOrder;
  showSeats();
  showBalance();
}

async function showBalance() {
  const response = await fetch(`/customers/${session.customer}/account`).catch(() => null);
  if (response?.ok) {
    element("balance").textContent = `$${((await response.json()).cents / 100).toFixed(2)}`;
  }
}

async function post(path, successText = "") {
  try {
    const response = await call(path);
    element("message").textContent = response.ok ? successText : (await response.json()).detail;
  } catch {
    element("message").textContent = "The shop did not reply. The request may or may not have been handled.";
  }
}

/** Watches the order during the request, and reads its status once more afterward. */
async function advanceOrder(action) {
  const order = openOrder;
  element("order").focus(); // The button is about to be disabled.
  isRequestPending = true;
  watchOrder(order);
  await post(`/orders/${order}/${action}`);
  isRequestPending = false;
  if (openOrder === order) {
    watchOrder(order);
  }
}

element("deposit").onclick = () => post(`/customers/${session.customer}/deposit?cents=10000`, "Deposited $100.").then(showBalance);
element("checkout").onclick = () => advanceOrder("checkout");
element("release").onclick = () => advanceOrder("cancel");
element("hold").onclick = async () => {
  const chosen = seats.filter((seat) => seat.checked).map((seat) => seat.value);
  if (chosen.length === 0) {
    element("message").textContent = "Choose some seats first.";
    return;
  }
  element("order").textContent = "Working…";
  element("order").focus();
  const order = (openOrder = newId());
  session.orders.push(order);
  saveSession();
  showSeats();
  isRequestPending = true;
  await post(`/orders/${order}?customer=${session.customer}&concert=jazz&seats=${chosen}`);
  isRequestPending = false;
  watchOrder(order);
};

// The order may have been checked out elsewhere, as with curl.
addEventListener("focus", () => openOrder && !stopWatchingOrder && !isRequestPending && watchOrder(openOrder));
saveSession();
showBalance();
listenWhileVisible("/concerts/jazz/seats", { message: onSeats, disconnected: () => showConnection("doubt", "Reconnecting…") });
if (session.orders.length) {
  watchOrder(session.orders.at(-1));
}
