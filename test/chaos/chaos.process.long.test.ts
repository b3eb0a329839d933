import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import type { Result } from "../../src/chaos/result.ts";
import { axeFindings, HAS_BROWSER, useBrowser } from "../page/browser.ts";
import { SYNOD, synod } from "../harness/process/separate-members.ts";
import { clusterFile, Program, Scratch } from "../harness/program.ts";

/** Runs `synod dev` for the tests of a block, and gives them commands in its directory. */
function useCluster(options: readonly string[], env: Record<string, string> = {}) {
  const scratch = new Scratch();
  const directory = scratch.directory();
  const start = (args: readonly string[], variables = {}): Program => {
    const program = new Program([...SYNOD, ...args], variables, directory);
    scratch.onClean(() => (program.child.kill(), program.ended));
    return program;
  };
  beforeAll(() => start(["dev", "--port=0", ...options], env).says(/Ctrl-C stops everything/));
  afterAll(() => scratch.clean());
  const run = (...args: string[]) => synod(args, {}, directory);
  return {
    directory,
    run,
    nodes: () => clusterFile(join(directory, ".synod/dev")).nodes,
    async chaos(...args: string[]): Promise<Program> {
      expect(await run("check")).toMatchObject({ code: 0 });
      return start(["chaos", "--yes", "--report", "report.html", ...args]);
    },
  };
}

const resultOf = ({ output }: Program): Result => JSON.parse(/^\{$.*^\}$/ms.exec(output)?.[0] ?? output) as Result;

describe("synod chaos on a sound cluster", () => {
  const { directory, run, nodes, chaos } = useCluster(["--nodes", "3", "--secure"]);
  const contents = async (): Promise<unknown> => [await run("kv", "list"), await run("lease", "list")];

  it("passes, reports each new leader, and leaves the data as it was", async () => {
    await run("kv", "put", "synod/chaos/mine", "kept");
    const before = await contents();
    const program = await chaos("--outage", "--json");
    expect(await program.ended, program.output).toBe(0);
    expect(program.output).toMatch(
      /^PASSED: 6 faults, [\d,]+ writes acknowledged, 0 lost, linearizable, longest pause/m,
    );
    const { faults, leaders } = resultOf(program);
    expect(faults.map(({ members }) => members.length)).toEqual([1, 2, 3, 1, 1, 1]);
    for (const { name, members, atMs } of faults.filter((it) => !it.name.includes("follower"))) {
      expect(members, name).toContain(leaders.findLast((leader) => leader.atMs <= atMs)?.name);
      expect(
        leaders.filter((leader) => leader.atMs > atMs),
        name,
      ).not.toEqual([]);
    }
    // All members were down for that long.
    expect(faults[2]?.pauseMs).toBeGreaterThan(1_500);
    await expect.poll(contents, { timeout: 30_000 }).toEqual(before);
  });

  describe.runIf(HAS_BROWSER)("its report", () => {
    const open = useBrowser();
    it("needs no other file, fits a phone and is accessible", async () => {
      const file = join(directory, "report.html");
      expect(readFileSync(file, "utf8")).not.toMatch(/<script|src=|href=|url\(|NaN|undefined/);
      const { page, errors } = await open(pathToFileURL(file).href, { width: 360, height: 800 });
      expect(await page.locator("svg .fault").count()).toBe(6);
      expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
      expect([...errors, ...(await axeFindings(page))]).toEqual([]);
    });
  });

  it.each([
    [[], 1, /This tests the local cluster in .*Add --yes/s],
    [["--yes", "--report", "no/such/directory.html"], 1, /Cannot write the report/],
    [["--duration", "5m"], 1, /It repeats them, and ends after 300 s/],
    [["--yes", "--outage", "--faults", "2"], 1, /need --faults 3 or more/],
    [["--yes", "--drain"], 2, /need --kubernetes/],
    [["--yes", "--namespace", "shop"], 2, /need --kubernetes/],
    [["--yes", "--watch", "--outage"], 2, /cannot be used with/],
    [["--yes", "--duration", "2h"], 2, /to 1 hour/],
  ])("stops no member with the options %j", async (options, code, message) => {
    const before = nodes();
    expect(await run("chaos", ...options)).toEqual({ code, output: expect.stringMatching(message) });
    expect(nodes()).toEqual(before);
  });

  it("starts the members again and deletes its keys after Ctrl-C in an outage", async () => {
    const before = await contents();
    const program = await chaos("--outage");
    await program.says(/fault 2, stop a majority/);
    program.child.kill("SIGINT");
    expect(await program.ended, program.output).toBe(130);
    expect(program.output).toMatch(/^INTERRUPTED: 2 faults, .* 0 lost, linearizable/m);
    expect(nodes().map(({ state }) => state)).toEqual(["running", "running", "running"]);
    await expect.poll(contents, { timeout: 30_000 }).toEqual(before);
  });

  it("judges the user's own fault with --watch, also across a compaction", async () => {
    const program = await chaos("--watch", "--json");
    await program.says(/watching/);
    const others = nodes().slice(1);
    await run("dev", "kill", "n1");
    await run("dev", "start", "n1");
    await program.says(/full strength after/);
    const revision = /\d+/.exec((await run("kv", "put", "x", "y")).output)?.[0] ?? "";
    expect(await run("compact", revision)).toMatchObject({ code: 0 });
    program.child.kill("SIGINT");
    expect(await program.ended, program.output).toBe(0);
    expect(resultOf(program).faults).toMatchObject([{ members: ["n1"] }]);
    expect(nodes().slice(1)).toEqual(others);
  });

  it("gives each of two overlapping faults its own pause", async () => {
    const program = await chaos("--watch", "--json");
    await program.says(/watching/);
    await run("dev", "kill", "n1");
    await program.says(/fault 1/);
    await run("dev", "kill", "n2");
    await program.says(/fault 2/);
    await delay(4_000);
    for (const name of ["n1", "n2"]) await run("dev", "start", name);
    await program.says(/full strength after/);
    program.child.kill("SIGINT");
    expect(await program.ended, program.output).toBe(0);
    const [first, second] = resultOf(program).faults;
    expect(second?.pauseMs).toBeGreaterThan(3_000);
    expect(first?.pauseMs).toBeLessThan(second?.pauseMs ?? 0);
  });

  it("does not pass without a fault, and says when it has stood still itself", async () => {
    const program = await chaos("--watch", "--duration", "3");
    await program.says(/watching/);
    program.child.kill("SIGSTOP");
    setTimeout(() => program.child.kill("SIGCONT"), 1_000);
    expect(await program.ended, program.output).toBe(1);
    expect(program.output).toMatch(/saw no member go down.*^UNDECIDED: 0 faults, .* 0 lost/ms);
    expect(program.output).toContain("This command itself stood still");
  });

  it("fails if a member does not come back, and then refuses the degraded cluster", async () => {
    const program = await chaos("--watch", "--timeout", "1");
    await program.says(/watching/);
    await run("dev", "kill", "n2");
    expect(await program.ended, program.output).toBe(30);
    expect(program.output).toContain("The cluster did not recover in 1 s. n2 is killed.");
    const refusal = expect.stringMatching(/SYNOD_ERR_UNHEALTHY.*n2 is killed/);
    expect(await run("chaos", "--yes")).toEqual({ code: 1, output: refusal });
  });
});

describe("synod chaos on a build whose fencing tokens guard nothing", () => {
  const preload = `--import=${join(import.meta.dirname, "planted-bug.ts")}`;
  const { chaos } = useCluster(["--nodes", "3"], { NODE_OPTIONS: preload, PLANTED_BUG: "guard-always-holds" });

  it("fails", async () => {
    const program = await chaos("--faults", "1");
    expect(await program.ended, program.output).toBe(30);
    expect(program.output).toMatch(/^Violated: Only the holder of the lock wrote under it.*^FAILED/ms);
  });
});

describe("synod chaos on a member whose disk goes back in time", () => {
  const { directory, run, chaos } = useCluster(["--nodes", "1"]);

  it("counts the lost writes", async () => {
    const [data, copy] = [join(directory, ".synod/dev/n1"), join(directory, "copy")];
    const program = await chaos("--watch", "--faults", "2", "--json");
    await program.says(/watching/);
    await run("dev", "stop", "n1");
    cpSync(data, copy, { recursive: true });
    await run("dev", "start", "n1");
    await program.says(/full strength after/);
    await run("dev", "stop", "n1");
    rmSync(data, { recursive: true });
    cpSync(copy, data, { recursive: true });
    await run("dev", "start", "n1");
    expect(await program.ended, program.output).toBe(30);
    expect(program.output).toMatch(/^FAILED: .* [1-9]\d* lost, NOT linearizable/m);
  });
});

it.each([
  [[], "name a PaxosCluster with --kubernetes"],
  [["--kubernetes", "synod"], "There is no kubeconfig"],
])("synod chaos %j says what is missing on an empty machine", async (options, advice) => {
  const scratch = new Scratch();
  onTestFinished(() => scratch.clean());
  const home = scratch.directory();
  const outcome = await synod(["chaos", ...options], { HOME: home, KUBECONFIG: "" }, home);
  expect(outcome).toEqual({ code: 1, output: expect.stringContaining(advice) });
});
