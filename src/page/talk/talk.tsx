import { render } from "preact";
import Reveal from "reveal.js";
import RevealMarkdown from "reveal.js/plugin/markdown";
import RevealNotes from "reveal.js/plugin/notes";
import { runners } from "../app/page-data.ts";
import { loadRunner } from "../runner/load-runner.ts";
import { hasLiveCluster, Live } from "../live/live.tsx";
import { Simulated } from "../live/simulated.tsx";

// Remove `?print-pdf` from the URL, because the print view of reveal.js would undo the layout of the slides.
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
  // Turn off reveal.js's scroll view for narrow windows, because it rearranges the slides and breaks printing.
  scrollActivationWidth: 0,
  // While the live demo has the focus, Space and Enter press its buttons and do not change the slide.
  keyboardCondition: ({ key }: KeyboardEvent) =>
    !document.activeElement?.closest("[data-live]") || (key !== " " && key !== "Enter"),
});
await deck.initialize();

// Number the slides ourselves, because the slide numbers of reveal.js do not appear in print.
let part = "";
for (const [index, slide] of deck.getSlides().entries()) {
  part = slide.dataset["part"] ?? part;
  if (part !== "") slide.dataset["place"] = `${index + 1} · ${part}`;
}

/** Shows a running cluster in `place` while its slide is open. Otherwise the slide keeps its still picture. */
async function addCluster(place: Element): Promise<void> {
  const cluster = (await hasLiveCluster()) ? <Live /> : <Simulated runner={await loadRunner(runners, null)} />;
  const show = (): void => render(deck.getCurrentSlide().contains(place) ? cluster : null, place);
  deck.on("slidechanged", show);
  show();
}

// Skip the live demo in the speaker view, where it would simulate a second cluster that the audience cannot see.
if (!deck.isSpeakerNotes()) await Promise.all([...document.querySelectorAll("[data-live]")].map(addCluster));
