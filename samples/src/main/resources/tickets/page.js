// What the shop's two pages share.

export const element = (id) => document.getElementById(id);

export function showConnection(tone, text) {
  Object.assign(element("connection"), { className: `pill dot ${tone}`, textContent: text });
}
