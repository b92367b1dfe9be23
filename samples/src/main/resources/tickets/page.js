// What the shop's two pages share.
import { call, listen } from "./muster-events.js";

export const element = (id) => document.getElementById(id);
export const newId = () => crypto.getRandomValues(new Uint32Array(2)).join("-");
export const dollars = (cents) => `$${(cents / 100).toFixed(2)}`;

/** Each click gets a new idempotency key, so the page itself must ignore the second half of a double click. */
export function onSingleClick(id, action) {
  element(id).onclick = (event) => event.detail <= 1 && action();
}

/** The deadline lies well within the hour for which an entity remembers a key. */
export const newRequest = (path) => ({ path, key: newId(), deadline: Date.now() + 600_000 });

/**
 * Posts a request, and returns what went wrong, or "" after a success. `call` alone gives up if the first response for
 * a URL is lost, because it cannot tell whether the route uses the key. All routes of the shop do.
 */
export async function post({ path, key, deadline }) {
  while (Date.now() < deadline) {
    const response = await call(path, undefined, { key }).catch(() => null);
    if (response?.ok) {
      return "";
    } else if ([400, 409].includes(response?.status)) {
      return `Refused: ${(await response.json().catch(() => ({ detail: "the request is not valid" }))).detail}`;
    } else if (response && ![408, 429, 502, 503, 504].includes(response.status)) {
      break;
    }
    await new Promise((resolve) => setTimeout(resolve, 1000));
  }
  return "The shop did not confirm the request. It may or may not have been handled.";
}

export function showConnection(tone, text) {
  Object.assign(element("connection"), { className: `pill dot ${tone}`, textContent: text });
}

/**
 * Like `listen`, but a hidden tab gives its connection back. Without a socket, all tabs share six over HTTP/1.1.
 * The handler `restarted` is called whenever the previous messages stop being current for that reason, and at first.
 */
export function listenWhileVisible(url, handlers) {
  let stop = () => {};
  const update = () => {
    stop();
    handlers.restarted?.();
    stop = document.hidden ? () => {} : listen(url, handlers);
  };
  document.addEventListener("visibilitychange", update);
  update();
  return () => {
    document.removeEventListener("visibilitychange", update);
    stop();
  };
}
