import type { Library } from "./library.ts";
import type { RunnerCode } from "../runner/load-runner.ts";

/** The page and the talk embed their data as JSON next to the code. */
function read(id: string): unknown {
  return JSON.parse(document.getElementById(id)?.textContent ?? "");
}

export const library = read("library") as Library;
export const runners = read("runners") as RunnerCode;
/** The URL of the documentation site that holds this page, or empty. */
export const docsUrl = read("docs") as string;
