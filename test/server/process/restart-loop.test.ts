import { existsSync, mkdirSync, readdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { keepRunning, type Reopening } from "../../../src/server/process/restart-loop.ts";
import { startNode } from "../../../src/etcd/process/start-node.ts";
import { Scratch } from "../../harness/program.ts";
import { bootstrapAlone } from "../../support/bootstrap-alone.ts";

async function loneMember() {
  const scratch = new Scratch();
  onTestFinished(() => scratch.clean());
  const data = join(scratch.directory(), "data");
  const lost = Promise.withResolvers<Error>();
  const options = { name: "one", data, listen: "127.0.0.1:0", logLevel: "silent", storage: { segmentBytes: 16_384 } };
  async function start(again: Reopening) {
    const member = await startNode({ ...options, ...again, onVoteLost: lost.resolve });
    scratch.onClean(member.stop);
    return member;
  }
  const first = await start({});
  await bootstrapAlone(first);
  return { data, first, start, lost: lost.promise, failDisk: () => first.service.member?.syncFailed(new Error("EIO")) };
}

it("a member inside a program waits for its own directory, and creates none", async () => {
  const { data, first, start, failDisk } = await loneMember();
  failDisk();
  await first.restart;
  await first.stop();
  renameSync(data, `${data}-away`);
  const closing = new AbortController();
  const seen: unknown[] = [];
  await keepRunning(first, {
    closing: closing.signal,
    async start(again) {
      const member = await start(again);
      seen.push(member.service.identity().id);
      closing.abort();
      return member;
    },
    warn() {
      seen.push(existsSync(data) ? readdirSync(data) : "no directory");
      if (seen.length === 1) mkdirSync(data);
      else renameSync(`${data}-away`, data);
    },
  });
  expect(seen).toEqual(["no directory", [], first.service.identity().id]);
});

it("a member asks for no restart if its directory went with its disk", async () => {
  const { data, first, lost, failDisk } = await loneMember();
  renameSync(data, `${data}-away`);
  failDisk();
  expect(String(await Promise.race([first.restart, lost]))).toContain("no longer leads");
});
