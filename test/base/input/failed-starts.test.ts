import { once } from "node:events";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { buildProgram } from "../../cli/build-program.ts";
import { RESTORE_FILE } from "../../../src/engine/storage/directory/directory-layout.ts";
import { startNode } from "../../../src/etcd/process/start-node.ts";

const other = createServer().listen(0, "127.0.0.1");
await once(other, "listening");
afterAll(() => void other.close());

const TAKEN = `127.0.0.1:${(other.address() as AddressInfo).port}`;
const FREE = "127.0.0.1:0";
const MISSING = join(import.meta.dirname, "missing");
/** A file that is no certificate, snapshot or backup. */
const WRONG = import.meta.filename;

/** The names that a failing command leaves beside, or as, its new data directory. */
async function leftBy(command: (data: string) => Promise<unknown>): Promise<string[]> {
  const parent = await mkdtemp(join(tmpdir(), "synod-start-"));
  onTestFinished(() => rm(parent, { recursive: true }));
  await expect(command(join(parent, "data"))).rejects.toMatchObject({ code: expect.stringMatching(/^SYNOD_ERR_/) });
  return readdir(parent, { recursive: true });
}

it.each([
  ["a missing certificate", { etcdListen: FREE, etcdCertFile: MISSING, etcdKeyFile: MISSING }],
  ["a wrong certificate", { etcdListen: FREE, etcdCertFile: WRONG, etcdKeyFile: WRONG }],
  ["a missing key directory", { keyDir: MISSING }],
  ["a port that is taken", { listen: TAKEN }],
  ["an etcd port that is taken", { etcdListen: TAKEN }],
  ["the address of another machine", { listen: "192.0.2.77:7400" }],
])("a member that fails to start with %s leaves no data directory", async (_what, options) => {
  const start = (data: string): Promise<unknown> =>
    startNode({ name: "a", data, listen: FREE, logLevel: "silent", ...options });
  expect(await leftBy(start)).toEqual([]);
});

it.each([
  ["a missing snapshot", ["import", "--from-etcd", MISSING]],
  ["a wrong snapshot", ["import", "--from-etcd", WRONG]],
  ["a missing backup", ["backup", "restore", MISSING]],
  ["a wrong backup", ["backup", "restore", WRONG]],
])("%s leaves only the note that keeps a member from starting empty", async (_what, line) => {
  const run = (data: string): Promise<unknown> =>
    buildProgram().parseAsync([...line, "--name", "a", "--address", TAKEN, "--data", data], { from: "user" });
  expect(await leftBy(run)).toEqual(["data", join("data", RESTORE_FILE)]);
});

it("a recovery without data leaves no data directory", async () => {
  const run = (data: string): Promise<unknown> =>
    buildProgram().parseAsync(["recover", "--yes", "--data", data], { from: "user" });
  expect(await leftBy(run)).toEqual([]);
});
