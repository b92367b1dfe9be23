import { call, listen } from "/muster-events.js";

const element = (id) => document.getElementById(id);
const showList = (id, lines) => element(id).replaceChildren(...lines.map((textContent) => Object.assign(document.createElement("li"), { textContent })));
const showConnection = (tone, textContent) => Object.assign(element("connection"), { className: `pill dot ${tone}`, textContent });

const query = new URLSearchParams(location.search);
const player = query.get("player") || (sessionStorage.player ??= `Player ${Math.floor(Math.random() * 10000)}`);
const room = `/rooms/${encodeURIComponent(query.get("room") || "lobby")}`;
const seat = `${room}/players/${encodeURIComponent(player)}`;
element("player").textContent = player;

// The player is present for as long as this stream is open.
listen(seat, {
  members(members) {
    element("online").textContent = members.length;
    showList("players", members.map((member) => member.key));
  },
});
listen("/ranking", { message: (ranks) => showList("ranking", ranks.map((rank) => `${rank.player}: ${rank.points}`)) });
listen(room, {
  message({ chat, question }) {
    showConnection("good", "Live");
    element("question").textContent = question;
    showList("chat", chat.map((line) => `${line.player}: ${line.text}`).reverse());
  },
  disconnected: () => showConnection("doubt", "Reconnecting…"),
});

element("say").onsubmit = async (event) => {
  event.preventDefault();
  const sent = call(seat, element("text").value);
  element("text").value = "";
  element("problem").textContent = await sent
    .then(async (response) => (response.ok ? "" : (await response.json()).detail))
    .catch(() => "The server did not reply.");
};
