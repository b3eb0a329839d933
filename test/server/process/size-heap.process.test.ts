import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { planHeap } from "../../../src/engine/member/memory-plan.ts";
import { collectGarbage } from "../../../src/server/process/process-memory.ts";
import { COMPILE_FLAGS, heapFlags } from "../../../src/server/process/size-heap.ts";
import { MAIN } from "../../harness/paths.ts";

const MIB = 2 ** 20;

it("V8 knows each of the `heapFlags`, and takes it in MiB", () => {
  const { youngBytes, oldBytes } = planHeap(512 * MIB);
  const limit = "v8.getHeapStatistics().heap_size_limit";
  const { stdout, stderr } = spawnSync(process.execPath, [...heapFlags(512 * MIB, ""), "-p", limit]);
  expect(String(stderr)).toBe("");
  // The young generation has two halves, and as much as one of them for large objects.
  expect(Number(stdout) / MIB).toBe(Math.ceil(oldBytes / MIB) + 3 * Math.ceil(youngBytes / MIB));
});

it("`COMPILE_FLAGS` make V8 compile a function that was never called", () => {
  const program = ["--print-bytecode", "--print-bytecode-filter=unused", "-e", "function unused() {}"];
  const compiles = (...flags: string[]): boolean =>
    spawnSync(process.execPath, [...flags, ...program]).stdout.includes("bytecode for function: unused");
  expect([compiles(), compiles(...COMPILE_FLAGS)]).toEqual([false, true]);
});

it("with `NODE_FLAGS`, `collectGarbage` has freed unreachable buffers when it returns", () => {
  collectGarbage();
  const buffers = Array.from({ length: 64 }, () => new ArrayBuffer(MIB));
  collectGarbage();
  const before = process.memoryUsage().arrayBuffers;
  buffers.length = 0;
  collectGarbage();
  expect(before - process.memoryUsage().arrayBuffers).toBeGreaterThan(60 * MIB);
});

/** Whether each Node.js that ran the command had `gc`. Two entries mean one restart. */
function starts(line: string, flags: string[] = [], env: Record<string, string> = {}): string[] {
  const report = 'data:text/javascript,(await import("node:fs")).writeSync(2, `gc=${"gc" in globalThis}\\n`)';
  const command = ["--import", report, ...flags, MAIN, ...line.split(" "), "--help"];
  const { stderr, status } = spawnSync(process.execPath, command, { env: { ...process.env, ...env } });
  expect(status).toBe(0);
  return String(stderr).trim().split("\n");
}

it.each([
  "node",
  "etcd",
  "fork export",
  "backup run",
  "--endpoint a:1 backup save",
  "--context=a -n a kv --endpoint a:1 revert",
])("`synod %s` restarts once to get `gc`", (line) => expect(starts(line)).toEqual(["gc=false", "gc=true"]));

it("a member gets `gc` also if the user has sized its whole heap", () => {
  expect(starts("node", heapFlags(512 * MIB, ""))).toEqual(["gc=false", "gc=true"]);
});

it.each(["kv get backup", "kv --endpoint revert get", "--context backup status", "dev", "import"])(
  "`synod %s` does not restart",
  (line) => {
    expect(starts(line)).toEqual(["gc=false"]);
  },
);

it("a command does not restart if a variable names an inherited descriptor", () => {
  expect(starts("backup save", [], { KUBECONFIG: "/dev/fd/3" })).toEqual(["gc=false"]);
});
