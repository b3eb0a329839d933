// Builds the page and the talk: two self-contained HTML files. They work from disk, from any web server and
// from a member, and load nothing else. `node tools/web/page.ts [DIRECTORY]` writes them, by default to `dist`.
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { build, normalizePath, type Plugin, type Rolldown } from "vite";
import { writePage } from "../bundle/licenses.ts";
import { patched } from "../plants/patched.ts";
import { PLANTS } from "../plants/plants.ts";
import { ROOT } from "../programs.ts";
import { slides } from "./slides.ts";

const PAGE = join(ROOT, "src/page");
const DIRECTORY = process.argv[2] ?? join(ROOT, "dist");
/** The public URL of the page, or empty if it has none. */
const ADDRESS = (process.env["SYNOD_PAGE_URL"] ?? "").replaceAll('"', "%22").replaceAll("<", "%3C");

/** The scripts in a directory, by file name. */
function scriptsIn(directory: string): Record<string, string> {
  const files = readdirSync(join(ROOT, directory)).filter((file) => file.endsWith(".txt"));
  return Object.fromEntries(
    files.sort().map((file) => [basename(file, ".txt"), readFileSync(join(ROOT, directory, file), "utf8")]),
  );
}

interface CompileOptions {
  readonly minify?: true | typeof KEEP_NAMES;
  readonly plugins?: Plugin[];
}

/** Compiles one file with everything that it imports. `minify` is the rolldown option. */
async function compile(
  entry: string,
  { minify = true, plugins = [] }: CompileOptions = {},
): Promise<Rolldown.OutputChunk> {
  const [{ output }] = (await build({
    root: PAGE,
    configFile: false,
    logLevel: "error",
    plugins,
    build: {
      write: false,
      target: "es2023",
      minify: minify === true,
      lib: { entry, formats: ["es"], fileName: "page" },
      rolldownOptions: { output: { minify } },
    },
  })) as [Rolldown.RolldownOutput];
  return output[0];
}

/** Minifier options that keep all names, so that a build with one Paxos rule disabled can ship as a small diff. */
const KEEP_NAMES = { mangle: false, compress: false, codegen: { removeWhitespace: true } };

/** The lengths of the start and the end that two texts share, and the code of the second in between. */
interface Difference {
  readonly from: number;
  readonly rest: number;
  readonly code: string;
}

interface Runners {
  readonly code: string;
  readonly variants: Readonly<Record<string, Difference>>;
  readonly moduleIds: readonly string[];
}

/** Compiles the runner, plus a diff for each disabled rule. The diffs come from the simulator's planted bugs. */
async function compileRunners(missions: string): Promise<Runners> {
  const { code, moduleIds } = await compile("runner/runner.ts", { minify: KEEP_NAMES });
  const variants: Record<string, Difference> = {};
  for (const [, name] of missions.matchAll(/^# Without it: (.*)$/gm)) {
    const plant = PLANTS.find((known) => known.name === name);
    if (plant === undefined) throw new Error(`SYNOD_ERR_BUILD: A mission names "${name}", which is no planted bug.`);
    const transform = (source: string, id: string): string | null => {
      const here = plant.patches.filter(({ file }) => id === normalizePath(join(ROOT, "src", file)));
      return here.length === 0 ? null : patched(source, here);
    };
    const plugins: Plugin[] = [{ name: "plant", enforce: "pre", transform }];
    variants[plant.name] = difference(code, (await compile("runner/runner.ts", { minify: KEEP_NAMES, plugins })).code);
  }
  return { code, variants, moduleIds };
}

function difference(base: string, other: string): Difference {
  if (base === other) throw new Error("The planted bug of a mission has changed no code.");
  let from = 0;
  while (base[from] === other[from]) from++;
  let rest = 0;
  const most = Math.min(base.length, other.length) - from;
  while (rest < most && base[base.length - 1 - rest] === other[other.length - 1 - rest]) rest++;
  return { from, rest, code: other.slice(from, other.length - rest) };
}

/** Escapes text so that it cannot close its `<script>` element. */
function inScript(text: string): string {
  return text.replaceAll(/<\/(script)/gi, "<\\/$1");
}

const library = {
  lessons: scriptsIn("docs/lessons"),
  missions: scriptsIn("docs/missions"),
  scenarios: scriptsIn("docs/scenarios"),
};
const { moduleIds: runnerModules, ...runners } = await compileRunners(Object.values(library.missions).join("\n"));

/** Embeds a font, because the page loads nothing. */
function fontFace(family: string, weight: string, from: string, file: string): string {
  const font = readFileSync(join(ROOT, "node_modules", from, `files/${file}.woff2`));
  const source = `url(data:font/woff2;base64,${font.toString("base64")})`;
  return `@font-face { font-family: "${family}"; font-weight: ${weight}; src: ${source}; }`;
}

const style = [
  fontFace("Young Serif", "400 700", "@fontsource/young-serif", "young-serif-latin-400-normal"),
  fontFace("Figtree", "300 900", "@fontsource-variable/figtree", "figtree-latin-wght-normal"),
  ...["tokens", "base", "lanes", "ring", "pictures", "cluster", "overview", "player", "one-screen", "game"].map(
    (name) => readFileSync(join(PAGE, `styles/${name}.css`), "utf8"),
  ),
].join("\n");

const ICON = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><text y="13" font-size="13">🦉</text></svg>`;

/** Writes one HTML file with styles, data and code inside. */
async function write(
  file: string,
  { title, css, body, entry }: Record<"title" | "css" | "body" | "entry", string>,
): Promise<void> {
  const { code, moduleIds } = await compile(entry);
  const html = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="synod-address" content="${ADDRESS}">
<link rel="icon" href="data:image/svg+xml,${encodeURIComponent(ICON)}">
<title>${title}</title>
<style>${css}</style>
${body}
<script type="application/json" id="library">${inScript(JSON.stringify(library))}</script>
<script type="application/json" id="runners">${inScript(JSON.stringify(runners))}</script>
<script type="application/json" id="docs">${inScript(JSON.stringify(process.env["SYNOD_DOCS_URL"] ?? ""))}</script>
<script type="module">${inScript(code)}</script>
</html>
`;
  writePage(join(DIRECTORY, file), html, [...moduleIds, ...runnerModules]);
}

await write("page.html", {
  title: "synod: understand Paxos",
  css: style,
  body: `<div id="app"><p>This page plays the real protocol of synod, which needs JavaScript.</p></div>`,
  entry: "app/main.tsx",
});

// Drop the print styles of reveal.js, which print slides as running text. `talk.css` prints them as they look.
const [reveal] = readFileSync(join(ROOT, "node_modules/reveal.js/dist/reveal.css"), "utf8").split("@media print");
const talkStyles = ["src/page/talk/talk.css", "docs/talk/pictures/looks.css"].map((file) =>
  readFileSync(join(ROOT, file), "utf8"),
);
await write("talk.html", {
  title: "Paxos: five machines, one answer",
  css: [reveal, style, ...talkStyles].join("\n"),
  body: `<div class="reveal"><div class="slides"><section data-markdown data-separator="^\\n---\\n$"
data-separator-notes="^Note:"><textarea data-template>${await slides(ADDRESS)}</textarea></section></div></div>`,
  entry: "talk/talk.tsx",
});
