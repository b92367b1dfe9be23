import { abort, current } from "./fake-page.js";
import { playTour } from "./tour.js";

const ending = await playTour(current, () => {}, abort.signal).then(() => "ended", () => "failed");
console.log(ending, ...current().nodes.map((node) => (node.cutOff ? "cut" : node.state)));
