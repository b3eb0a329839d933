import { render } from "preact";
import Reveal from "reveal.js";
import RevealMarkdown from "reveal.js/plugin/markdown";
import RevealNotes from "reveal.js/plugin/notes";
import { runners } from "../app/page-data.ts";
import { loadRunner } from "../runner/load-runner.ts";
import { hasLiveCluster, Live } from "../live/live.tsx";
import { Simulated } from "../live/simulated.tsx";

// People who know reveal.js add this out of habit. Its print view would undo the layout of the slides.
if (location.search.includes("print-pdf")) history.replaceState(null, "", location.href.replace("print-pdf", ""));

const deck = new Reveal({
  plugins: [RevealMarkdown, RevealNotes],
  hash: true,
  center: false,
  width: 1280,
  height: 720,
  margin: 0,
  maxScale: 4,
  transition: "none",
  // The scroll view for narrow windows rearranges the slides, and they would not print.
  scrollActivationWidth: 0,
  // The demo's buttons keep the keys that press them.
  keyboardCondition: ({ key }: KeyboardEvent) =>
    !document.activeElement?.closest("[data-live]") || (key !== " " && key !== "Enter"),
});
await deck.initialize();

// The slide numbers of reveal.js do not print.
let part = "";
for (const [index, slide] of deck.getSlides().entries()) {
  part = slide.dataset["part"] ?? part;
  if (part !== "") slide.dataset["place"] = `${index + 1} · ${part}`;
}

/** The cluster runs only while its slide is shown. Otherwise, and if it cannot load, the slide keeps its picture. */
async function addCluster(place: Element): Promise<void> {
  const cluster = (await hasLiveCluster()) ? <Live /> : <Simulated runner={await loadRunner(runners, null)} />;
  const show = (): void => render(deck.getCurrentSlide().contains(place) ? cluster : null, place);
  deck.on("slidechanged", show);
  show();
}

// The presenter's window would simulate a second cluster, whose buttons do nothing on the wall.
if (!deck.isSpeakerNotes()) await Promise.all([...document.querySelectorAll("[data-live]")].map(addCluster));
