// Builds the console as one HTML file, `dist/console.html`. The server allows its one style and its one script by their
// hashes.
import { join } from "node:path";
import { build, type Rolldown } from "vite";
import { writePage } from "../bundle/licenses.ts";
import { ROOT } from "../programs.ts";

const [{ output }] = (await build({
  root: join(ROOT, "src/console"),
  configFile: false,
  logLevel: "error",
  define: { "process.env.NODE_ENV": '"production"' },
  build: {
    write: false,
    target: "es2023",
    cssTarget: "chrome123",
    cssCodeSplit: true,
    lib: { entry: ["main.tsx", "console.css"], formats: ["es"] },
    rolldownOptions: { output: { minify: true } },
  },
})) as [Rolldown.RolldownOutput];
const { code, moduleIds } = output.find(({ name }) => name === "main") as Rolldown.OutputChunk;
const { source: css } = output.find(({ fileName }) => fileName.endsWith(".css")) as Rolldown.OutputAsset;

writePage(
  join(ROOT, "dist/console.html"),
  `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<link rel="icon" href="data:,">
<title>synod console</title>
<style>${css}</style>
<body><noscript>The console needs JavaScript.</noscript>
<script type="module">${code.replaceAll(/<\/(script)/gi, "<\\/$1")}</script>
</html>
`,
  moduleIds,
);
