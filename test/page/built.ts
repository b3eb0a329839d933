import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterAll, beforeAll } from "vitest";
import { ROOT } from "../harness/paths.ts";

/** Builds the page and the talk for the tests of a file, and returns the URL of one of them. */
export function useBuilt(file: "page.html" | "talk.html"): string {
  const directory = mkdtempSync(join(tmpdir(), "synod-page-"));
  beforeAll(() => void execFileSync(process.execPath, [join(ROOT, "tools/web/page.ts"), directory]));
  afterAll(() => rmSync(directory, { recursive: true }));
  return pathToFileURL(join(directory, file)).href;
}
