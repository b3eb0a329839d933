// Builds site/dist. site/README.md explains the variables.
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import synod from "../../package.json" with { type: "json" };
import { exitWith, inTemporaryDirectory, ROOT, run } from "../programs.ts";
import { type Addresses, CONTENTS, copyOf, slugOf } from "./links.ts";
import { collect, read } from "./pages.ts";
import { sidebarOf } from "./sidebar.ts";

const SITE = join(ROOT, "site");
const STAGED = join(SITE, ".staged");

function stage(path: string, content: string | Buffer): void {
  mkdirSync(dirname(join(STAGED, path)), { recursive: true });
  writeFileSync(join(STAGED, path), content);
}

function stagePages(addresses: Addresses): void {
  const { pages, files } = collect(addresses);
  for (const [path, text] of pages) stage(`pages/${slugOf(path)}.md`, text);
  for (const path of files) {
    const copy = copyOf(path, addresses);
    if (copy === null) continue;
    const file = join(ROOT, path);
    stage(`public/${copy}`, statSync(file).isDirectory() ? readdirSync(file).join("\n") : readFileSync(file));
  }
  stage("public/favicon.svg", read("site/src/favicon.svg"));
}

function stageLessons(site: string | undefined, base: string): Promise<void> {
  return inTemporaryDirectory(async (directory) => {
    const env = { ...process.env, SYNOD_PAGE_URL: site === undefined ? "" : `${site}/learn/`, SYNOD_DOCS_URL: base };
    await run(process.execPath, [join(ROOT, "tools/web/page.ts"), directory], { env });
    stage("public/learn/index.html", readFileSync(join(directory, "page.html")));
    stage("public/slides/index.html", readFileSync(join(directory, "talk.html")));
  });
}

/** The URL in a variable, without a slash or ".git" at its end. */
function urlIn(variable: string): string | undefined {
  const value = process.env[variable] ?? "";
  if (value === "") return undefined;
  if (!/^https?:\/\/[^?#\s]+$/.test(value) || !URL.canParse(value))
    throw new Error(`${variable} must be a URL such as https://example.com/synod, but it is "${value}".`);
  return value.replace(/(\.git)?\/*$/, "");
}

async function build(): Promise<void> {
  const site = urlIn("SYNOD_SITE_URL");
  const url = site === undefined ? undefined : new URL(`${site}/`);
  const base = url?.pathname ?? "/";
  const repository = urlIn("SYNOD_REPOSITORY_URL");
  rmSync(STAGED, { recursive: true, force: true });
  stagePages({ base, repository });
  const sidebar = sidebarOf(read(CONTENTS));
  stage(
    "site.json",
    JSON.stringify({ origin: url?.origin, base, repository, description: synod.description, sidebar }),
  );
  const options = { cwd: SITE, env: { ...process.env, NODE_ENV: "production" } };
  console.log("Installing the generator, and building the lessons…");
  await run("npm", ["install", "--no-save", "--ignore-scripts", "--no-audit", "--no-fund"], options);
  await stageLessons(site, base);
  console.log("Building the site…");
  await run("npm", ["run", "build"], options);
  console.log("The site is in site/dist.");
}

await build().catch(exitWith);
