import {
  chownSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import synod from "../../package.json" with { type: "json" };
import { bundle } from "../../tools/bundle/bundle.ts";
import { EXTERNALS } from "../../tools/bundle/externals.ts";
import { Program, Scratch } from "../harness/program.ts";
import { memberProgram } from "../harness/process/separate-members.ts";
import { ROOT } from "../harness/paths.ts";

const scratch = new Scratch();
afterEach(() => scratch.clean());

/** The real launcher and bundler, around a program that is small enough to build at once. */
function smallClone() {
  const root = scratch.directory();
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(root, "src", file)), { recursive: true });
    writeFileSync(join(root, "src", file), text);
  };
  for (const path of ["bin", "tools/bundle", "tools/programs.ts", "package.json", "src/base/system/source-traces.ts"])
    cpSync(join(ROOT, path), join(root, path), { recursive: true });
  symlinkSync(join(ROOT, "node_modules"), join(root, "node_modules"));
  for (const file of globSync("**/index.ts", { cwd: join(ROOT, "src") })) write(file, "export const a = 1;");
  write("cli/main.ts", 'import { word } from "./word.ts";\nconsole.log(word);');
  write("cli/word.ts", 'export const word = "old";');
  const run = async (): Promise<readonly [number | string, string]> => {
    const program = new Program([process.execPath, join(root, "bin/synod.mjs")]);
    return [await program.ended, program.output];
  };
  return { write, run, builtAt: () => statSync(join(root, "dist/main.js")).mtimeMs };
}

describe("synod in a clone", () => {
  it("builds again only after a change, also if several commands start at once", async () => {
    const { write, run, builtAt } = smallClone();
    expect(await run()).toEqual([0, "old\n"]);
    const first = builtAt();
    expect(await run()).toEqual([0, "old\n"]);
    expect(builtAt()).toBe(first);
    write("cli/word.ts", 'export const word = "new";');
    expect(await Promise.all([run(), run()])).toEqual([
      [0, "new\n"],
      [0, "new\n"],
    ]);
  });

  it("does not run the old bundle if the sources cannot be built", async () => {
    const { write, run } = smallClone();
    await run();
    write("cli/word.ts", 'export { word } from "./missing.ts";');
    expect(await run()).toEqual([1, expect.stringMatching(/missing\.ts.*^SYNOD_ERR_BUILD: /ms)]);
  });
});

describe("the bundle", () => {
  async function memberWith(hook: string): Promise<Program> {
    const url = `data:text/javascript,${encodeURIComponent(`export const hook = ${hook}`)}`;
    const member = memberProgram("a", scratch.directory(), [], { SYNOD_TEST_HOOK: url });
    await member.ended;
    return member;
  }

  it("uses exactly the `dependencies`, so `npm audit --omit=dev` sees all that members run", async () => {
    const entries = Object.values(synod.exports).filter((entry) => typeof entry !== "string");
    const { imports, contained } = await bundle(entries, { main: "cli/main.ts" });
    expect(imports).toEqual(EXTERNALS);
    expect([...imports, ...contained].sort()).toEqual(Object.keys(synod.dependencies));
  });

  it("names the file and the line of the source in a stack trace", async () => {
    const { output } = await memberWith("() => { console.log(new Error().stack); process.exit(); }");
    const [, file = "", line] = /runTestHook \((.*):(\d+)\)/.exec(output) ?? [];
    expect(file, output).toBe(join(ROOT, "src/cli/test-hook.ts"));
    expect(readFileSync(file, "utf8").split("\n")[Number(line) - 1]).toContain("hook(INTERNALS");
  });

  it("does not report success if Node.js ends before the command has finished", async () => {
    const { ended, output } = await memberWith("() => new Promise(() => {})");
    expect([await ended, output]).toEqual([1, expect.stringMatching(/^SYNOD_ERR_INTERNAL: /)]);
  });
});

/** The slow modules of Node.js. The client's WebSocket library, `ws`, loads them all. */
const SLOW_MODULES = ["crypto", "https", "tls", "zlib"];

it.for<[string, string[]]>([
  ["kv get k", []],
  ["status", []],
  ["lock job -- true", SLOW_MODULES],
  ["--endpoint 127.0.0.1:1 locks", SLOW_MODULES],
  ["member list", SLOW_MODULES],
])("synod %s loads no other command, and of Node's slow modules only %j", async ([line, slow]) => {
  const report =
    "process.on('exit', () => console.log(JSON.stringify([Object.keys(require.cache), process.moduleLoadList])))";
  const preload = join(scratch.directory(), "report.cjs");
  writeFileSync(preload, report);
  const words = line.replace(/ -- .*|$/, " --help").split(" ");
  const program = new Program([process.execPath, "--require", preload, join(ROOT, "dist/main.js"), ...words]);
  expect(await program.ended).toBe(0);
  const [files, modules] = JSON.parse(program.output.trimEnd().split("\n").at(-1) ?? "") as string[][];
  const name = words.find((word) => /^[a-z]/.test(word));
  expect(files?.flatMap((file) => /\/(\w+)-command-[\w-]{8}\.js$/.exec(file)?.[1] ?? [])).toEqual([name]);
  expect(SLOW_MODULES.filter((module) => modules?.includes(`NativeModule ${module}`))).toEqual(slow);
});

it.for([
  ["kv get", 14],
  ["status", 23],
  ["lock", 41],
] as const)("synod %s opens at most %i files", async ([words, most]) => {
  const preload = join(scratch.directory(), "report.cjs");
  writeFileSync(preload, "process.on('exit', () => console.log(Object.keys(require.cache).length))");
  const line = ["--require", preload, join(ROOT, "dist/main.js"), ...words.split(" "), "--help"];
  const program = new Program([process.execPath, ...line]);
  expect(await program.ended).toBe(0);
  expect(Number(program.output.trimEnd().split("\n").at(-1))).toBeLessThanOrEqual(most);
});

it.for(["kv -h get put", "kv --help x get"])("synod %s lists all commands of its group", async (line) => {
  const [whole, given] = [line.replace(/(-h|--help) .*/, "$1"), line].map(
    (words) => new Program([process.execPath, join(ROOT, "dist/main.js"), ...words.split(" ")]),
  ) as [Program, Program];
  expect([await whole.ended, await given.ended]).toEqual([0, 0]);
  expect(given.output).toBe(whole.output);
});

it.for(["index.js", "simulate.js"])(
  "%s needs no file of the package, so an application can bundle it",
  async (name) => {
    const report = `require("./dist/${name}"); console.log(Object.keys(require.cache).join("\\n"))`;
    const program = new Program([process.execPath, "--eval", report], {}, ROOT);
    expect(await program.ended).toBe(0);
    const files = program.output.trimEnd().split("\n");
    expect(files).toContain(join(ROOT, "dist", name));
    expect(files.filter((file) => readFileSync(file, "utf8").includes("__dirname"))).toEqual([]);
  },
);

it("no library loads the command line, or changes how an application's stack traces look", async () => {
  const entries = Object.values(synod.exports).filter((entry) => typeof entry !== "string");
  const files = new Map((await bundle(entries, { main: "cli/main.ts" })).files);
  const reached = new Set(entries.map((entry) => basename(entry.default)));
  // A loop over a Set also visits what it adds.
  for (const name of reached)
    for (const [, inner = ""] of files.get(name)?.matchAll(/require\("\.\/([^"]+)"\)/g) ?? []) reached.add(inner);
  const sources = [...reached].flatMap((name) => JSON.parse(files.get(`${name}.map`) ?? "{}").sources ?? []);
  expect(sources).toContain("../src/client/client.ts");
  expect(sources.filter((source) => /source-traces|\/commander\/|src\/cli\//.test(source))).toEqual([]);
});

it("the bundled simulator replaces the randomness of node:crypto", async () => {
  const script = `import { randomUUID } from "node:crypto";
    import { defineMachine } from "synod/replica";
    import { simulate } from "synod/simulate";
    const machine = defineMachine({ initial: { id: "" }, apply: (state) => void (state.id = randomUUID()) });
    await simulate(machine, { commands: ({ execute }) => execute(1) });`;
  const program = new Program([process.execPath, "--input-type=module", "--eval", script], {}, ROOT);
  expect(await program.ended).toBe(1);
  expect(program.output).toContain("Likely mistake: apply calls crypto.randomUUID()");
});

it("a package keeps a compile cache that only its owner can reach, and starts without one too", async () => {
  const root = scratch.directory();
  for (const name of ["bin", "dist", "package.json"]) cpSync(join(ROOT, name), join(root, name), { recursive: true });
  const line = ["env", "-u", "NODE_COMPILE_CACHE", "sh", "-c", 'umask 0; exec "$@"', "sh", process.execPath];
  const version = () => new Program([...line, join(root, "bin/synod.mjs"), "--version"]).ended;
  const cache = join(root, ".cache");
  writeFileSync(cache, "in the way");
  expect(await version()).toBe(0);
  rmSync(cache);
  if (process.getuid?.() === 0) {
    chownSync(root, 65534, 65534);
    expect([await version(), existsSync(cache)]).toEqual([0, false]);
    chownSync(root, 0, 0);
  }
  expect(await version()).toBe(0);
  expect([statSync(cache).mode & 0o777, globSync("*/*", { cwd: cache }).length > 5]).toEqual([0o700, true]);
});
