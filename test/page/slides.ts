import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../harness/paths.ts";

interface Slide {
  /** The Markdown that the room sees. */
  readonly shown: string;
  /** The clock times in its notes, such as "0:15". */
  readonly from: string | undefined;
  readonly to: string | undefined;
}

export const SLIDES: readonly Slide[] = readFileSync(join(ROOT, "docs/talk/talk.md"), "utf8")
  .split("\n---\n")
  .map((text) => {
    const [shown = "", notes = ""] = text.split("\nNote:\n");
    const [, from, to] = /^\s*\*\*(\d:\d\d) to (\d:\d\d)\./.exec(notes) ?? [];
    return { shown, from, to };
  });

export const LIVE_SLIDE: number = SLIDES.findIndex(({ shown }) => shown.includes("data-live"));
