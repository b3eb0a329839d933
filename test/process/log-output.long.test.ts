import { text } from "node:stream/consumers";
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, constants, existsSync, mkdtempSync, openSync, rmSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterEach, beforeEach, expect, it } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { MAIN } from "../harness/paths.ts";

/* A member must start, serve and stop even if nobody reads its log output, or if writing it fails. */

let directory = "";
let child: ChildProcess | null = null;

beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), "synod-output-"))));
afterEach(() => {
  child?.kill("SIGKILL");
  rmSync(directory, { recursive: true, force: true });
});

/** Starts a member with the given standard output, stops it once it serves requests, and returns how it ended. */
async function runWith(
  stdout: number | "pipe",
): Promise<{ code: number | null; signal: NodeJS.Signals | null; errors: string }> {
  const [port] = await freePorts(1);
  const member = spawn(
    process.execPath,
    [MAIN, "node", "--name", "a", "--data", join(directory, "data"), "--listen", `127.0.0.1:${port}`],
    {
      stdio: ["ignore", stdout, "pipe"],
    },
  );
  child = member;
  const errors = text(member.stderr as NodeJS.ReadableStream);
  // Close the reading end of the pipe before anything is written.
  member.stdout?.destroy();
  const ended = once(member, "exit") as Promise<[number | null, NodeJS.Signals | null]>;
  await untilServing(member, `http://127.0.0.1:${port}/healthz`);
  member.kill("SIGTERM");
  const [code, signal] = await ended;
  return { code, signal, errors: await errors };
}

/** Waits until the member is serving, without relying on its output. Rejects if the member ends first. */
async function untilServing(member: ChildProcess, url: string): Promise<void> {
  while (!(await fetch(url).catch(() => null))?.ok) {
    if (member.exitCode !== null || member.signalCode !== null) throw new Error("the member ended before it served");
    await pause(50);
  }
}

it.runIf(existsSync("/dev/full"))(
  "a member starts, serves and stops when its log output is on a full disk",
  async () => {
    const full = openSync("/dev/full", "w");
    const { code, errors } = await runWith(full);
    closeSync(full);
    expect(code, errors).toBe(0);
  },
);

it("a member starts, serves and stops when the reader of its log output is gone", async () => {
  const { code, errors } = await runWith("pipe");
  expect(code, errors).toBe(0);
});

it("a member starts, serves and ends in time when its log output blocks on a full pipe", async () => {
  const path = join(directory, "pipe");
  expect(spawnSync("mkfifo", [path]).status).toBe(0);
  const reader = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  fill(reader);
  const writer = openSync(path, "w");
  const { signal, errors } = await runWith(writer);
  for (const fd of [reader, writer]) closeSync(fd);
  expect(signal).toBe("SIGKILL");
  expect(errors).not.toContain("did not stop within");
});

/** Writes until the pipe is full. */
function fill(fd: number): void {
  for (let bytes = 4_096; bytes > 0;) {
    try {
      writeSync(fd, Buffer.alloc(bytes));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EAGAIN") throw error;
      bytes = Math.floor(bytes / 2);
    }
  }
}
