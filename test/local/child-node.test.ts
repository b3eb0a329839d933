import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { ChildNode } from "../../src/local/child-node.ts";
import { Scratch } from "../harness/program.ts";

const RUN = new URL("../../src/server/process/run.ts", import.meta.url).href;

it.each([
  ["hangs", "new Promise(() => {})"],
  ["fails", "Promise.reject(new Error('EIO: i/o error, close'))"],
])("a node whose disk has failed starts again although its stop %s", async (_, stop) => {
  const scratch = new Scratch();
  onTestFinished(() => scratch.clean());
  const program = `
    import { runNodeProcess } from "${RUN}";
    const restart = new Promise((resolve) => process.on("SIGUSR2", () => resolve("disk")));
    const node = { url: "http://one", restart, stop: () => ${stop}, stopTimeoutMs: () => 1 };
    await runNodeProcess(async () => node, { name: "one", stopWithParent: true });`;
  const crashed = Promise.withResolvers<void>();
  const node = new ChildNode("one", join(scratch.directory(), "log"), () => {
    if (node.state === "crashed") crashed.resolve();
  });
  const command = [process.execPath, "--input-type=module", "--eval", program];
  await node.start({ command, env: {}, readyTimeoutMs: 60_000 });
  process.kill(node.pid as number, "SIGUSR2");
  await crashed.promise;
  expect(node.alive).toBe(true);
  await node.kill();
});
