import { abort, current, sentencesInOtherWindows } from "./fake-page.js";
import { playTour } from "./tour.js";

const ending = await playTour(current, () => {}, abort.signal).then(() => "ended", () => "failed");
console.log(ending, ...current().nodes.map((node) => (node.cutOff ? "cut" : node.state)));
console.log([...sentencesInOtherWindows].filter(Boolean).join("\n"));
