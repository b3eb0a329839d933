import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { requestTo } from "../../../src/cli/dev/link-token.ts";
import { NodeFileSystem } from "../../../src/storage/disk/file-system.ts";
import { writeSealed } from "../../../src/storage/folder/sealed-document.ts";
import { synod } from "../../process/separate-members.ts";
import { type ClusterFile, clusterFile, isAlive, isListening, Program, Scratch } from "./harness.ts";

const scratch = new Scratch();
afterEach(() => scratch.clean());

async function startDev(folder: string, nodes = 3): Promise<Program> {
  const program = runDev(folder, nodes);
  await program.says(/Ctrl-C stops everything/);
  return program;
}

function runDev(folder: string, nodes: number): Program {
  const program = new Program([process.execPath, join(import.meta.dirname, "dev-main.ts"), folder, String(nodes)]);
  scratch.onClean(async () => {
    program.child.kill("SIGTERM");
    await program.ended;
  });
  return program;
}

async function pause({ manager }: ClusterFile, node: string): Promise<void> {
  const { url, headers } = requestTo(manager ?? "", `/nodes/${node}/pause`);
  expect((await fetch(url, { method: "POST", headers })).status).toBe(200);
}

async function expectNothingLeft({ manager, nodes }: ClusterFile): Promise<void> {
  for (const { pid } of nodes) if (pid !== null) expect(isAlive(pid)).toBe(false);
  for (const url of [manager, ...nodes.map((node) => node.url)])
    if (url !== null) expect(await isListening(url)).toBe(false);
}

describe("synod dev as a process", () => {
  it("prints the election, the first steps, and a line for each node", async () => {
    const dev = await startDev(scratch.folder());
    await dev.says(/n3 {4}running/);
    expect(dev.output).toMatch(/n1\s+campaigns with ballot 1\.n1/);
    expect(dev.output).toMatch(/curl -X PUT --data 'hello' http:\/\/127\.0\.0\.1:\d+\/v1\/kv\//);
    expect(dev.output).toMatch(/^n1 {4}running {3}leader/m);
  });

  it.each(["SIGINT", "SIGTERM", "SIGHUP"] as const)(
    "ends within 2 s of %s despite a paused node, and frees every process and port",
    async (signal) => {
      const folder = scratch.folder();
      const dev = await startDev(folder);
      const before = clusterFile(folder);
      await pause(before, "n2");
      const began = performance.now();
      dev.child.kill(signal);
      expect(await dev.ended).toBe(0);
      expect(performance.now() - began).toBeLessThan(2_000);
      await expectNothingLeft(before);
    },
  );

  it("refuses a cluster of another format, keeps it, and names the flag that starts anew", async () => {
    const folder = scratch.folder();
    writeFileSync(join(folder, "dev.json"), JSON.stringify({ nodes: [{ name: "n1" }], bootstrapped: true }));
    mkdirSync(join(folder, "n1"));
    await writeSealed(new NodeFileSystem(), join(folder, "n1/identity.json"), { format: 1 });
    expect(await synod(["dev", "--data", folder])).toEqual({
      code: 1,
      output: expect.stringMatching(/^SYNOD_ERR_VERSION: .* Add --fresh/) as string,
    });
    expect(readdirSync(join(folder, "n1"))).toEqual(["identity.json"]);
  });

  it("can be stopped while it is starting", async () => {
    const folder = scratch.folder();
    const dev = runDev(folder, 5);
    await dev.says(/5 nodes in/);
    dev.child.kill("SIGINT");
    expect(await dev.ended).toBe(0);
    await expectNothingLeft(clusterFile(folder));
  });

  it("refuses to start twice on one folder", async () => {
    const folder = scratch.folder();
    await startDev(folder);
    const second = runDev(folder, 3);
    expect(await second.ended).toBe(1);
    expect(second.output).toMatch(/SYNOD_ERR_FOLDER_LOCKED: .*running/);
  });

  it("restarts after its manager was killed, and kills the paused node left behind", async () => {
    const folder = scratch.folder();
    const first = await startDev(folder);
    const left = clusterFile(folder);
    await pause(left, "n2");
    first.child.kill("SIGKILL");
    await first.ended;
    const second = await startDev(folder);
    for (const { pid } of left.nodes) expect(isAlive(pid ?? -1)).toBe(false);
    expect(second.output).toMatch(new RegExp(`killed process ${left.nodes[1]?.pid}`));
    expect(clusterFile(folder).nodes.map((node) => node.url)).toEqual(left.nodes.map((node) => node.url));
  });
});
