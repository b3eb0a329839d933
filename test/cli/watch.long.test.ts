import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { describe, expect, it, onTestFinished } from "vitest";
import { startApi } from "../server/http/fixture.ts";
import { MAIN } from "../harness/paths.ts";

/** A running `synod watch`, and the lines that it prints. */
function startWatch(...args: readonly string[]): { child: ChildProcess; next: () => Promise<string | undefined> } {
  const child = spawn(process.execPath, [MAIN, "watch", ...args], { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return { child, next: async () => (await lines.next()).value as string | undefined };
}

describe("synod watch", () => {
  it("prints the current keys and each change, until Ctrl-C", async () => {
    const { url, service } = await startApi();
    service.change(["config/a"], "1");
    const { child, next } = startWatch("config/", "--current", "--endpoint", url);
    expect(await next()).toBe('2  put     config/a  "1"');
    service.change(["config/a", "config/b"], "two\nlines");
    service.change(["other"]);
    service.change(["config/b"], "");
    expect([await next(), await next(), await next()]).toEqual([
      '3  put     config/a  "two\\nlines"',
      '3  put     config/b  "two\\nlines"',
      "5  delete  config/b",
    ]);
    child.kill("SIGINT");
    expect(await once(child, "exit")).toEqual([0, null]);
  });

  it("prints past changes and JSON on request", async () => {
    const { url, service } = await startApi();
    for (const value of ["1", "2"]) service.change(["a"], value);
    const { next } = startWatch("--from", "3", "--json", "--endpoint", url);
    const record = { createRevision: 2, modRevision: 3, version: 2, value: Buffer.from("2").toString("base64") };
    expect(JSON.parse((await next()) ?? "")).toMatchObject({
      revision: 3,
      changes: [{ type: "put", key: "a", ...record, previous: { version: 1 } }],
    });
  });

  it("says when the cluster does not answer, instead of looking as if nothing changed", async () => {
    const child = spawn(process.execPath, [MAIN, "watch", "--endpoint", "127.0.0.1:1"]);
    onTestFinished(() => void child.kill("SIGKILL"));
    const lines = createInterface({ input: child.stderr })[Symbol.asyncIterator]();
    expect((await lines.next()).value).toMatch(/^synod: still trying\. SYNOD_ERR_TIMEOUT: .* Not connected: ws:/);
  });

  it("fails if the history is gone", async () => {
    const { url, service } = await startApi();
    for (const value of ["1", "2"]) service.change(["a"], value);
    service.execute({ type: "compact", revision: 3, retry: { kind: "none" } });
    const { child } = startWatch("--from", "2", "--endpoint", url);
    expect(await once(child, "exit")).toEqual([1, null]);
  });
});

it("synod compact deletes the revisions before the given one, or all but the newest", async () => {
  const { url, service } = await startApi();
  for (const value of ["1", "2", "3"]) service.change(["a"], value);
  const compact = async (...args: readonly string[]): Promise<unknown> =>
    (await once(spawn(process.execPath, [MAIN, "compact", "--endpoint", url, ...args]), "exit"))[0];
  const statusOf = async (revision: number): Promise<number> =>
    (await fetch(`${url}/v1/kv/a?revision=${revision}`)).status;
  expect([await compact("3"), await statusOf(2), await statusOf(3)]).toEqual([0, 410, 200]);
  expect([await compact(), await statusOf(3), await statusOf(4)]).toEqual([0, 410, 200]);
  expect([await compact(), await compact("3")]).toEqual([0, 1]);
});
