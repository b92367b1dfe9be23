// What the shop's two pages share.
import { listen } from "./muster-events.js";

export const element = (id) => document.getElementById(id);

export function showConnection(tone, text) {
  Object.assign(element("connection"), { className: `pill dot ${tone}`, textContent: text });
}

/** Like `listen`, but a hidden tab gives its connection back. Without a socket, all tabs share six over HTTP/1.1. */
export function listenWhileVisible(url, handlers) {
  let stop = () => {};
  const update = () => {
    stop();
    stop = document.hidden ? () => {} : listen(url, handlers);
  };
  document.addEventListener("visibilitychange", update);
  update();
  return () => {
    document.removeEventListener("visibilitychange", update);
    stop();
  };
}
