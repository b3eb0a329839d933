import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { packReplica } from "../../tools/replica-package/build.ts";

const ROOT = join(import.meta.dirname, "..", "..");
const PROGRAM = 'import { SynodClient } from "synod";\nconsole.log(typeof SynodClient.prototype.get);\n';
/** Only this test needs Jest, so a clone does without its hundreds of packages. */
const JEST = "jest@30.5.2";

let project = "";
const run = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { cwd: project, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });

/** npm installs the tools that compile the package, which takes minutes on a busy machine. */
const INSTALL_MS = 900_000;

// To install from git, npm compiles and packs the last commit. So one installation serves all tests.
beforeAll(async () => {
  project = mkdtempSync(join(tmpdir(), "synod-package-"));
  writeFileSync(join(project, "package.json"), "{}");
  const replica = await packReplica(project);
  run("npm", "install", "--prefer-offline", "--no-audit", "--no-fund", `git+file://${ROOT}`, replica, JEST);
}, INSTALL_MS);
afterAll(() => rmSync(project, { recursive: true, force: true }));

it("a clone has Unix line endings even on Windows, because images and traces need them", () => {
  run("git", "clone", "--quiet", "--depth=1", "-c", "core.autocrlf=true", `file://${ROOT}`, "clone");
  const files = run("git", "-C", "clone", "ls-files", "--eol").split("\n");
  expect(files.length).toBeGreaterThan(500);
  expect(files.filter((file) => / w\/(crlf|mixed) /.test(file))).toEqual([]);
  expect(readFileSync(join(project, "clone", "Dockerfile"), "utf8")).not.toContain("\r");
});

describe("the package that others install from git", () => {
  it("can be imported by an ES module", () => {
    writeFileSync(join(project, "program.mjs"), PROGRAM);
    expect(run(process.execPath, "program.mjs")).toBe("function\n");
  });

  it("can be required by tools that cannot load ES modules, such as Jest", () => {
    const program = 'console.log(typeof require("synod").SynodClient.prototype.get)';
    expect(run(process.execPath, "--no-experimental-require-module", "-e", program)).toBe("function\n");
  });

  it("has types that a project without the types of Node.js and with older libraries can check", () => {
    writeFileSync(join(project, "program.ts"), PROGRAM.replace("console.log", "export const kind = String"));
    const compilerOptions = { module: "esnext", moduleResolution: "bundler", lib: ["es2022", "dom"], types: [] };
    const checks = { strict: true, skipLibCheck: false, noEmit: true };
    writeFileSync(
      join(project, "tsconfig.json"),
      JSON.stringify({ compilerOptions: { ...compilerOptions, ...checks }, files: ["program.ts"] }),
    );
    run(join(ROOT, "node_modules", ".bin", "tsc"), "-p", ".");
  });

  it("works in a bundle, away from its node_modules", () => {
    writeFileSync(join(project, "program.mjs"), PROGRAM);
    writeFileSync(join(project, "vite.config.mjs"), "export default { ssr: { noExternal: true } };\n");
    run(join(ROOT, "node_modules", ".bin", "vite"), "build", "--ssr", "program.mjs", "--outDir", "bundle");
    const alone = mkdtempSync(join(tmpdir(), "synod-bundle-"));
    cpSync(join(project, "bundle"), alone, { recursive: true });
    expect(run(process.execPath, join(alone, "program.mjs"))).toBe("function\n");
    rmSync(alone, { recursive: true });
  });

  it.each([
    ["commonjs", "bundler"],
    ["node16", "node16"],
    ["nodenext", "nodenext"],
  ])("has types for a CommonJS project with the module setting %s", (module, moduleResolution) => {
    writeFileSync(join(project, "program.ts"), PROGRAM);
    const typeRoots = [join(ROOT, "node_modules", "@types")];
    const compilerOptions = { module, moduleResolution, target: "es2022", strict: true, types: ["node"], typeRoots };
    writeFileSync(join(project, "tsconfig.json"), JSON.stringify({ compilerOptions, files: ["program.ts"] }));
    run(join(ROOT, "node_modules", ".bin", "tsc"), "-p", ".");
    expect(run(process.execPath, "--no-experimental-require-module", "program.js")).toBe("function\n");
  });
});

describe.each(["import", "require"])("the members that a program loads with %s", (load) => {
  const inFunction = (code: string): string =>
    `(async () => { ${code} })().catch((error) => console.log(error.message))`;

  it("run in a thread", async () => {
    const [port] = await freePorts(1);
    const options = { name: "a", data: `data-${load}`, peers: `a=127.0.0.1:${port}`, key: "5e".repeat(32) };
    const code = `const member = await (await ${load}("synod/embedded")).startMember(${JSON.stringify(options)});
      console.log((await member.client.update("color", () => "green", { timeoutMs: 120000 })).value);
      await member.close();`;
    expect(run(process.execPath, "--no-experimental-require-module", "-e", inFunction(code))).toBe("green\n");
  });

  it("run as a cluster for tests", () => {
    const code = `const cluster = await (await ${load}("synod/testing")).startCluster();
      console.log(cluster.endpoints.length);
      await cluster.close();`;
    expect(run(process.execPath, "--no-experimental-require-module", "-e", inFunction(code))).toBe("1\n");
  });

  it("have types", () => {
    const file = load === "import" ? "members.mts" : "members.cts";
    writeFileSync(
      join(project, file),
      'export { startMember } from "synod/embedded";\nexport { startCluster } from "synod/testing";\n' +
        'export { startReplica } from "synod/replica";\nexport { simulate } from "synod/simulate";\n',
    );
    run(join(ROOT, "node_modules/.bin/tsc"), "--ignoreConfig", "--noEmit", "--strict", "--module", "node16", file);
  });
});

describe("the tests in docs/how-to/testing.md", () => {
  const page = readFileSync(join(ROOT, "docs/how-to/testing.md"), "utf8");
  const tests = [...page.matchAll(/^```js\n(.*?)^```/gms)].map(([, code]) => code).join("\n");
  const withGlobals = tests.replace('import { test } from "node:test";', "");
  const options = ["--testTimeout=120000"];

  it("pass in node:test", () => {
    writeFileSync(join(project, "in-node.test.mjs"), tests);
    expect(run(process.execPath, "--test", "--test-reporter=spec", "in-node.test.mjs")).toContain("pass 3");
  });

  it("pass in Vitest", () => {
    writeFileSync(join(project, "in-vitest.test.mjs"), withGlobals);
    // Vitest would otherwise read the configuration of the bundle above.
    writeFileSync(join(project, "vitest.config.mjs"), "export default { test: { globals: true } };\n");
    expect(run(join(ROOT, "node_modules/.bin/vitest"), "run", "in-vitest", ...options)).toContain("3 passed");
  });

  it("pass in Jest, as CommonJS", () => {
    mkdirSync(join(project, "jest"));
    const required = withGlobals.replaceAll(/^import (.*) from (.*);/gm, "const $1 = require($2);");
    writeFileSync(join(project, "jest/page.test.js"), required);
    const output = run("node_modules/.bin/jest", "--roots=jest", "--cacheDirectory=.jest", "--json", ...options);
    expect(JSON.parse(output)).toMatchObject({ numPassedTests: 3 });
  });
});
