// The seat map. Buttons only send requests; seats and the order's status change when a watch reports it.
import { listen } from "./muster-events.js";

const element = (id) => document.getElementById(id);
const newId = () => crypto.getRandomValues(new Uint32Array(2)).join("-");
const customer = newId();
const myOrders = [];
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

listen("/concerts/jazz/seats", {
  message: showSeats,
  disconnected: () => (element("connection").textContent = "Reconnecting…"),
});

function showSeats(orderBySeat) {
  element("connection").textContent = "Live";
  for (const seat of seats) {
    const order = orderBySeat[seat.value];
    seat.disabled = Boolean(order);
    seat.checked &&= !order;
    seat.parentElement.className = myOrders.includes(order) ? "mine" : order ? "taken" : "";
  }
}

function showOrder({ phase, step, reason }) {
  const isHeld = phase === "WAITING" && step === "check out";
  const waitingText = isHeld ? "Held for ten minutes" : "Waiting for the payment provider";
  const texts = { WAITING: waitingText, DONE: "Sold to you", UNDONE: `Canceled: ${reason}` };
  element("order").textContent = texts[phase] ?? `Working… ${step}`;
  element("checkout").disabled = !isHeld;
  if (phase === "DONE" || phase === "UNDONE") {
    stopWatchingOrder(); // Over HTTP/1.1, a browser opens only six connections to one server.
  }
}

async function post(path, successText = "") {
  try {
    const response = await fetch(path, { method: "POST" });
    element("message").textContent = response.ok ? successText : (await response.json()).detail;
  } catch {
    element("message").textContent = "The shop did not reply. The request may or may not have been handled.";
  }
}

element("deposit").onclick = () => post(`/customers/${customer}/deposit?cents=10000`, "Deposited $100.");
element("checkout").onclick = () => post(`/orders/${myOrders.at(-1)}/checkout`);
element("hold").onclick = () => {
  const chosen = seats.filter((seat) => seat.checked).map((seat) => seat.value);
  if (chosen.length === 0) {
    element("message").textContent = "Choose some seats first.";
    return;
  }
  const order = newId();
  myOrders.push(order);
  stopWatchingOrder();
  stopWatchingOrder = listen(`/orders/${order}/status`, { message: showOrder });
  post(`/orders/${order}?customer=${customer}&concert=jazz&seats=${chosen}`);
};
