// Prints the built talk to two PDFs in its directory. `node tools/print-talk.ts [DIRECTORY]` looks in `dist` by default.
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";
import { findTool } from "./install/path.ts";

const FILES = { "talk.pdf": "", "talk-notes.pdf": "?showNotes=true" };
const directory = process.argv[2] ?? resolve(import.meta.dirname, "../dist");
const url = pathToFileURL(resolve(directory, "talk.html")).href;

const executablePath = findTool("chromium") ?? findTool("chromium-browser");
await using browser = await chromium
  .launch(executablePath === null ? { channel: "chrome" } : { executablePath })
  .catch(({ message }: Error) => {
    console.error(`SYNOD_ERR_BUILD: Neither Chromium nor Chrome starts. Install one, or print ${url} yourself.`);
    console.error(message);
    process.exit(1);
  });
const page = await browser.newPage();
for (const [file, query] of Object.entries(FILES)) {
  const path = resolve(directory, file);
  await page.goto(url + query);
  await page.waitForSelector(".reveal.ready");
  await page.evaluate("document.fonts.ready");
  await page.pdf({ path, preferCSSPageSize: true, tagged: true });
  console.log(`Wrote ${path}`);
}
