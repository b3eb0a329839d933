import { globSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { ROOT, run } from "../../tools/programs.ts";

const cwd = mkdtempSync(join(tmpdir(), "synod-replica-"));
const installed = join(cwd, "node_modules/synod-replica");
const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text);
const read = (name: string): string => readFileSync(join(installed, name), "utf8");

const COUNTER = `const counter = defineMachine({
  initial: { count: 0 },
  apply: (state, step: number) => (state.count += step),
  queries: { count: (state) => state.count },
});`;

/** For each entry, the names that a program takes from it, and code that prints 7. */
const PROGRAMS: Record<string, readonly [names: string, code: string]> = {
  "synod-replica": [
    "startReplica",
    `await using replica = await startReplica(counter, options);
    // @ts-expect-error The command has the wrong type.
    void (() => replica.execute("7"));
    await replica.ready();
    await replica.execute(7);
    console.log((await replica.query.count()).toFixed());`,
  ],
  "synod-replica/simulate": [
    "simulate",
    `const report = await simulate(counter, { commands: [7], invariant: ({ count }) => count % 7 === 0, seed: 7, runs: 1 });
    // @ts-expect-error The command has the wrong type.
    void (() => simulate(counter, { commands: ["7"] }));
    if (report.applied > 0) console.log(report.seed.toFixed());`,
  ],
  "synod-replica/embedded": [
    "startMember",
    `await using member = await startMember(options);
    // @ts-expect-error The value has the wrong type.
    void (() => member.client.json<number>().put("a", "7"));
    console.log((await member.client.update("a", () => "7", { timeoutMs: 120_000 })).value);`,
  ],
  "synod-replica/testing": [
    "startCluster",
    `await using cluster = await startCluster();
    await cluster.client.put("a", "7");
    console.log((await cluster.client.get("a"))?.value);`,
  ],
};

beforeAll(async () => {
  const tarball = await run("npm", ["run", "-s", "release", "pack-replica", cwd], { cwd: ROOT });
  write("package.json", "{}");
  await run("npm", ["install", "--prefer-offline", "--no-audit", "--no-fund", tarball], { cwd });
});
afterAll(() => rmSync(cwd, { recursive: true }));

it("installs at most 15 MB in blocks of 4 KiB, and no library for Kubernetes or AWS", () => {
  const paths = globSync("node_modules/**", { cwd });
  const bytes = paths.reduce((sum, path) => sum + Math.ceil(statSync(join(cwd, path)).size / 4096) * 4096, 0);
  expect(bytes).toBeLessThanOrEqual(15_000_000);
  expect(globSync("node_modules/*", { cwd })).toEqual(["node_modules/synod-replica"]);
  expect(paths.filter((path) => /@(kubernetes|aws|smithy)/.test(path))).toEqual([]);
});

it("has its license, and those of the libraries inside", () => {
  expect(read("LICENSE")).toContain("Apache License");
  expect(globSync("dist/licenses/{fastify,pino,ws}@*/LICENSE", { cwd: installed })).toHaveLength(3);
});

it("has a program below for each entry", () => {
  const entries = Object.keys(JSON.parse(read("package.json")).exports).map((path) => join("synod-replica", path));
  expect(entries.sort()).toEqual([...Object.keys(PROGRAMS), "synod-replica/package.json"].sort());
});

it("runs the example of its README", async () => {
  write("readme.mjs", /```js\n(.*?)```/s.exec(read("README.md"))?.[1] ?? "");
  const [port] = await freePorts(1);
  const env = { NAME: "a", PEERS: `a=127.0.0.1:${port}`, KEY: "5e".repeat(32) };
  expect(await run(process.execPath, ["readme.mjs"], { cwd, env })).toBe("7");
});

describe.for(Object.entries(PROGRAMS))("%s", ([entry, [names, code]]) => {
  it.for([
    ["mts", "node16"],
    ["cts", "node16"],
    ["mts", "preserve"],
  ] as const)("compiles and runs in a strict .%s file with the module setting %s", async ([extension, module]) => {
    const [port] = await freePorts(1);
    const data = mkdtempSync(join(cwd, "data-"));
    const options = { name: "a", data, peers: `a=127.0.0.1:${port}`, key: "5e".repeat(32) };
    const file = `program.${extension}`;
    write(
      file,
      `import { ${names} } from "${entry}";
      import { defineMachine } from "synod-replica";
      ${COUNTER}
      const options = ${JSON.stringify(options)};
      void (async () => { ${code} })();`,
    );
    // The project has no types of Node.js.
    const strict = { strict: true, exactOptionalPropertyTypes: true, skipLibCheck: false, types: [] };
    write("tsconfig.json", JSON.stringify({ files: [file], compilerOptions: { module, target: "es2022", ...strict } }));
    await run(join(ROOT, "node_modules/.bin/tsc"), ["-p", "."], { cwd });
    const args = ["--no-experimental-require-module", file.replace(/ts$/, "js")];
    expect(await run(process.execPath, args, { cwd })).toBe("7");
  });
});
