import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { inTemporaryDirectory, ROOT, run } from "../../tools/programs.ts";
import { type Cluster, startCluster } from "../../src/local/testing/index.ts";
import { Program } from "../harness/program.ts";
import { serve } from "../support/serve.ts";

const TOOLS = ["esbuild@0.28.2", "jest@30.5.2", "vitest@5.1.2", "next@16.5.3", "react@19.3.1", "react-dom@19.3.1"];
/** npm downloads and unpacks hundreds of packages. */
const INSTALL_MS = 900_000;
const IMPORT = 'import { SynodClient } from "synod-client";';
const REQUIRE = 'const { SynodClient } = require("synod-client");';
/** `ws` would hand a long message to its optional addon. */
const WORK = `async function work() {
  const synod = new SynodClient();
  await synod.withLock("lock", ({ client }) => client.put("a", "x".repeat(5000)));
  return "read " + (await synod.get("a")).value.length;
}`;

const cwd = mkdtempSync(join(tmpdir(), "synod-tools-"));
const tool = (name: string): string => join(cwd, "node_modules/.bin", name);
let cluster: Cluster;
let env: Record<string, string>;

function write(name: string, ...lines: string[]): void {
  mkdirSync(dirname(join(cwd, name)), { recursive: true });
  writeFileSync(join(cwd, name), lines.join("\n"));
}

beforeAll(async () => {
  cluster = await startCluster();
  env = { PATH: String(process.env["PATH"]), SYNOD_ENDPOINT: cluster.endpoints.join(), NEXT_TELEMETRY_DISABLED: "1" };
  const tarball = await run("npm", ["run", "-s", "release", "pack-client", cwd], { cwd: ROOT });
  const replica = await run("npm", ["run", "-s", "release", "pack-replica", cwd], { cwd: ROOT });
  write("package.json", "{}");
  await run("npm", ["install", "--prefer-offline", "--no-audit", "--no-fund", tarball, replica, ...TOOLS], { cwd });
}, INSTALL_MS);
afterAll(async () => {
  await cluster.close();
  rmSync(cwd, { recursive: true });
});

describe.each([
  ["esm", "out.mjs"],
  ["cjs", "out.cjs"],
])("a bundle by esbuild in the format %s", (format, file) => {
  it.each([IMPORT, REQUIRE])("runs without node_modules: %s", (firstLine) =>
    inTemporaryDirectory(async (elsewhere) => {
      write("in.js", firstLine, WORK, 'work().then((text) => console.log(text, "require" in globalThis));');
      const flags = ["--bundle", "--minify", "--platform=node", `--format=${format}`];
      await run(tool("esbuild"), ["in.js", ...flags, `--outfile=${join(elsewhere, file)}`], { cwd });
      expect(await run(process.execPath, [file], { cwd: elsewhere, env })).toBe("read 5000 false");
    }),
  );
});

it.each(["--turbopack", "--webpack"])("serves a route and a page after next build %s", async (bundler) => {
  write("app/layout.js", "export default ({ children }) => <html><body>{children}</body></html>;");
  write("app/page.js", IMPORT, WORK, "export default async () => <p>{await work()}</p>;");
  write("app/api/route.js", IMPORT, WORK, "export const GET = async () => new Response(await work());");
  await run(tool("next"), ["build", bundler], { cwd, env });
  const start = [tool("next"), "start", "--hostname=127.0.0.1", "--port=0"];
  const server = new Program(start, { ...env, NODE_ENV: "production" }, cwd);
  onTestFinished(() => void server.child.kill("SIGKILL"));
  await server.says(/Ready/);
  const [url] = /http:[/\d.:]+/.exec(server.output) ?? [];
  for (const path of ["/", "/api"])
    expect(await (await fetch(url + path)).text(), server.output).toContain("read 5000");
});

describe.each([
  ["jest", "{}"],
  ["jest", "{ legacyFakeTimers: true }"],
  ["vitest", "{}"],
  ["vitest", "{ fakeNodeBuiltins: true }"],
])("under the fake timers of %s with the options %s", (runner, options) => {
  const [timers, load, ...flags] = runner === "jest" ? ["jest", "require"] : ["vi", "import", "run", "--globals"];

  it("simulates a machine, and finds its mistake", async () => {
    write(
      "timers.test.js",
      `test("simulate", async () => {
        ${timers}.useFakeTimers(${options});
        const { simulate } = await ${load}("synod-replica/simulate");
        const apply = (state, read, { timeMs }) => state.set("at", read ? new Date() : new Date(timeMs));
        const run = (read) => simulate({ initial: new Map(), apply }, { commands: [read], seed: 1, runs: 1 });
        await Promise.all([run(false), expect(run(true)).rejects.toThrow("apply calls new Date()")]);
      });`,
    );
    await run(tool(runner), [...flags, "--testTimeout=60000"], { cwd, env });
  });

  // The client takes its timers from `node:timers` when it is imported, so those must still be real then.
  it.each(options.includes("fakeNodeBuiltins") ? ["after"] : ["before", "after"])(
    "works if they begin %s the import",
    async (FAKE) => {
      write(
        "timers.test.js",
        `const timers = ${timers}, fake = () => timers.useFakeTimers(${options}), load = () => ${load}("synod-client");`,
        readFileSync(join(import.meta.dirname, "fake-timers.js"), "utf8"),
      );
      const SILENT = await serve(() => {});
      await run(tool(runner), [...flags, "--testTimeout=20000"], { cwd, env: { ...env, FAKE, SILENT } });
    },
  );
});
