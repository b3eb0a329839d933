import { spawn } from "node:child_process";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { KubeConfig } from "@kubernetes/client-node";
import { expect, it, onTestFinished } from "vitest";
import { WebSocketServer } from "ws";
import { outputOf } from "../../src/pods/archive-job.ts";

const POD = { metadata: { namespace: "default", name: "reader" } };
const [STDOUT, STDERR] = [1, 2];

/**
 * Runs a script of Node.js behind a stand-in for `exec`, which takes no output until the script has ended. A real
 * cluster buffers many megabytes, so a test cannot tell there when the pipe is full.
 */
async function runOverStalledLink(script: string, { breaks = false } = {}): Promise<string> {
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => server.close());
  server.on("connection", (socket, { url = "" }) => {
    const [program = "", ...args] = new URL(url, "ws://api").searchParams.getAll("command");
    const child = spawn(program, args);
    onTestFinished(() => void child.kill());
    const sendOn = (channel: number) => (part: Buffer) => socket.send(Buffer.concat([Buffer.of(channel), part]));
    child.stderr.on("data", (part: Buffer) => {
      if (breaks) return socket.terminate();
      sendOn(STDERR)(part);
      if (part.includes(0)) child.stdout.on("data", sendOn(STDOUT));
    });
  });
  await once(server, "listening");
  const config = new KubeConfig();
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  config.loadFromClusterAndUser({ name: "test", server: address, skipTLSVerify: true }, { name: "test" });
  return text(outputOf(config, POD, [process.execPath, "-e", script]));
}

it("yields the output of a command that succeeds, without the end mark", async () => {
  expect(await runOverStalledLink("console.log('keys')")).toBe("keys\n");
});

it("reports the exit code of a command that is killed while the pipe is full", async () => {
  const script = "process.stdout.write('k'.repeat(1e7)); process.kill(process.pid, 'SIGKILL')";
  await expect(runOverStalledLink(script)).rejects.toThrow("exit code 137");
});

it("fails if the connection breaks before the output has arrived", async () => {
  await expect(runOverStalledLink("console.log('keys')", { breaks: true })).rejects.toThrow("the connection broke");
});
