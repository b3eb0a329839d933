import { globSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import synod from "../../package.json" with { type: "json" };
import { ROOT, run } from "../../tools/programs.ts";
import { findTool } from "../../tools/install/path.ts";
import { createCa } from "../../src/security/certificates/issue-certificates.ts";
import { type Cluster, startCluster } from "../../src/local/testing/index.ts";
import { Program } from "../harness/program.ts";
import { ca, FILES, secret, SecureCluster } from "../security/access/secure-cluster.ts";

const RUNTIMES = [["node"], ["bun"], ["deno", "run", "--allow-net", "--allow-env", "--allow-sys"]];
const FIRST_LINES = {
  "program.mjs": 'import { SynodClient, SynodError } from "synod-client";',
  "program.cjs": 'const { SynodClient, SynodError } = require("synod-client");',
};
const MEMBERS = ["a", "b", "c"];
const TSC = join(ROOT, "node_modules/.bin/tsc");

const cwd = mkdtempSync(join(tmpdir(), "synod-client-"));
const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text);
let secure: SecureCluster;
let plain: Cluster;

beforeAll(async () => {
  const tarball = await run("npm", ["run", "-s", "release", "pack-client", cwd], { cwd: ROOT });
  write("package.json", "{}");
  await run("npm", ["install", "--prefer-offline", "--no-audit", "--no-fund", tarball], { cwd });
  plain = await startCluster();
  secure = await SecureCluster.create(FILES);
  await secure.start(MEMBERS);
  await secure.bootstrap();
});
afterAll(async () => {
  await Promise.all([plain.close(), secure.members.remove()]);
  rmSync(cwd, { recursive: true });
});

it("installs one dependency, and less than 1 MB in blocks of 4 KiB", () => {
  const directory = join(cwd, "node_modules");
  expect(globSync("**/package.json", { cwd: directory }).sort()).toEqual([
    expect.stringMatching(/^synod-client\/licenses\/@exodus\+bytes@/),
    "synod-client/package.json",
    "ws-for-synod/package.json",
  ]);
  expect(
    globSync(`${directory}/**`).reduce((sum, path) => sum + Math.ceil(statSync(path).size / 4096) * 4096, 0),
  ).toBeLessThan(1_000_000);
});

it.runIf(findTool("bun"))("promises the Node.js of the other packages, and the Bun that runs below", async () => {
  const { engines } = JSON.parse(readFileSync(join(cwd, "node_modules/synod-client/package.json"), "utf8"));
  expect(engines).toEqual({ node: synod.engines.node, bun: `^${await run("bun", ["--version"])}` });
});

it("runs the example of its README", async () => {
  const [, code = ""] =
    /```js\n(.*?)```/s.exec(readFileSync(join(cwd, "node_modules/synod-client/README.md"), "utf8")) ?? [];
  write("readme.mjs", code.replace("127.0.0.1:7400", String(plain.endpoints[0])));
  expect(await run(process.execPath, ["readme.mjs"], { cwd })).toBe("hello");
});

it("recognizes the errors of the client in synod/testing", async () => {
  const { SynodError } = await import(join(cwd, "node_modules/synod-client/index.mjs"));
  await expect(plain.client.renewLease("1")).rejects.toBeInstanceOf(SynodError);
});

describe.for(RUNTIMES)("in %s", ([runtime = "", ...flags]) => {
  it.runIf(findTool(runtime)).for(Object.entries(FIRST_LINES))(
    "%s keeps a lock and a watch across a failover with TLS, and ends by itself",
    async ([file, firstLine]) => {
      write(file, `${firstLine}\n${readFileSync(join(import.meta.dirname, "client-program.js"), "utf8")}`);
      const endpoints = secure.members.urls;
      const trust = { ca: ca.cert, otherCa: (await createCa("other")).cert, token: secret("all") };
      const settings = { endpoints, ...trust, plain: plain.endpoints, name: `${runtime}-${file}` };
      const program = new Program([runtime, ...flags, file, JSON.stringify(settings)], {}, cwd);
      onTestFinished(() => void program.child.kill("SIGKILL"));

      await program.says(/kill \w\n/);
      const [, victim = ""] = /kill (\w)/.exec(program.output) ?? [];
      process.kill(secure.members.pidOf(victim), "SIGKILL");
      const code = await program.ended;
      await secure.start([victim], {}, [Number(new URL(endpoints[MEMBERS.indexOf(victim)] ?? "").port)]);
      await secure.untilAll(({ health }) => health.ready);

      expect(code, program.output).toBe(0);
      expect(JSON.parse(/^\{.*/m.exec(program.output)?.[0] ?? "null"), program.output).toEqual({
        wrongToken: "SYNOD_ERR_UNAUTHENTICATED",
        wrongCa: expect.stringMatching(/certificate/i),
        sum: 7_000_000,
        afterRelease: "SYNOD_ERR_LOCK_LOST",
        watched: [1, 2, 3],
        mirrored: 3,
        afterLease: null,
      });
    },
  );
});

// The programs above cannot reach every line, and the client's sources may use any built-in that Node.js has.
describe.for(["bun", "deno"])("%s", (runtime) => {
  it.runIf(findTool(runtime))("has the JavaScript built-ins of this Node.js", async () => {
    // A new context has only the globals of the language, without those that Node.js adds.
    const globals: string[] = runInNewContext("Object.getOwnPropertyNames(globalThis)");
    const standard = globals.filter((name) => !["console", "globalThis", "WebAssembly"].includes(name));
    write(
      "built-ins.mjs",
      `const namesIn = (path, holder) => Object.getOwnPropertyNames(holder ?? {}).map((name) => path + "." + name);
      for (const name of ${JSON.stringify(standard)}.filter((name) => name in globalThis)) {
        const value = globalThis[name];
        console.log([name, ...namesIn(name, value), ...namesIn(name + ".prototype", value?.prototype)].join("\\n"));
      }`,
    );
    const namesOf = async (program: string) => new Set((await run(program, ["built-ins.mjs"], { cwd })).split("\n"));
    const inNode = await namesOf(process.execPath);
    expect(inNode).toContain("Map.prototype.getOrInsert");
    // The language does not require these two, and Deno lacks them.
    const optional = new Set(["Object.prototype.__proto__", "Error.prepareStackTrace"]);
    expect([...inNode.difference(optional).difference(await namesOf(runtime))]).toEqual([]);
  });
});

describe("its types", () => {
  const PROGRAM = `import { type Entry, SynodClient } from "synod-client";
export async function read(): Promise<Entry<number> | null> {
  await using client = new SynodClient();
  // @ts-expect-error The value has the wrong type.
  await client.json<number>().put("a", "1");
  return await client.json<number>().withLock("l", ({ client }) => client.get("a"));
}`;
  const check = (project: object): Promise<string> => {
    write("tsconfig.json", JSON.stringify(project));
    return run(TSC, ["-p", ".", "--noEmit"], { cwd });
  };

  it.each([
    ["node16", "node16"],
    ["preserve", "bundler"],
  ])(
    "fit a strict project with the module setting %s, and without the types of Node.js",
    async (module, moduleResolution) => {
      const files = ["typed.mts", "typed.cts"];
      for (const file of files) write(file, PROGRAM);
      const strict = { strict: true, exactOptionalPropertyTypes: true, skipLibCheck: false };
      await check({
        files,
        compilerOptions: { module, moduleResolution, lib: ["es2022", "dom"], types: [], ...strict },
      });
    },
  );

  it.runIf(findTool("deno"))("pass the check of Deno", async () => {
    write("typed.mts", PROGRAM);
    write("tsconfig.json", JSON.stringify({ files: ["typed.mts"] }));
    await run("deno", ["check", "typed.mts"], { cwd });
  });

  it("take the client of synod/testing", async () => {
    await run(
      TSC,
      ["-p", "tsconfig.build.json", "--emitDeclarationOnly", "--noCheck", "--outDir", join(cwd, "synod")],
      { cwd: ROOT },
    );
    write(
      "both.mts",
      `import type { SynodClient } from "synod-client";
import type { Cluster } from "./synod/local/testing/index.js";
export const clientOf = (cluster: Cluster): SynodClient => cluster.client;`,
    );
    await check({ files: ["both.mts"], compilerOptions: { module: "nodenext", strict: true, skipLibCheck: true } });
  });
});
