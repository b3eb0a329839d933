import { describe, expect, onTestFinished, test } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { Program } from "../harness/program.ts";
import { temporaryDirectory } from "./command/machine.ts";
import { MAIN } from "../harness/paths.ts";
import { findEtcd } from "./etcd-process.ts";
import { untilHealthy } from "./until-healthy.ts";

const NO_SPACE = "etcdserver: mvcc: database space exceeded";
const ALL_KEYS = { key: btoa("k"), range_end: btoa("l") };
const value = btoa("v".repeat(200_000));

interface Answer {
  readonly message?: string;
  readonly dbSize: string;
  readonly header: { readonly revision: string; readonly member_id: string };
}

/** One member with a quota of 2 MB. Its keys share the lease 1. */
class Server {
  readonly #url: string;
  readonly #command: readonly string[];
  #program: Program | undefined;

  static async start(command: readonly string[]): Promise<Server> {
    const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const server = new Server(client as string, [
      ...command,
      "--quota-backend-bytes=2000000",
      `--data-dir=${temporaryDirectory()}/data`,
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
    ]);
    onTestFinished(() => server.#stop());
    await server.restart();
    await untilHealthy(server.#url);
    await server.call("lease/grant", { ID: 1, TTL: 600 });
    return server;
  }

  private constructor(url: string, command: readonly string[]) {
    this.#url = url;
    this.#command = command;
  }

  async restart(): Promise<void> {
    await this.#stop();
    this.#program = new Program(this.#command);
    await this.#program.says(/ready to serve client requests/);
  }

  async #stop(): Promise<void> {
    this.#program?.child.kill("SIGTERM");
    await this.#program?.ended;
  }

  async call(path: string, body: object = {}): Promise<Answer> {
    const response = await fetch(`${this.#url}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
    return (await response.json()) as Answer;
  }

  /** Puts keys until the quota refuses one. Returns how many it took. */
  async fill(lease = 0): Promise<number> {
    for (let count = 0; count < 100; count++) {
      const { message } = await this.call("kv/put", { key: btoa(`k${count}`), value, lease });
      if (message === undefined) continue;
      expect(message).toBe(NO_SPACE);
      return count;
    }
    throw new Error("The quota refused nothing.");
  }

  /** The last steps that etcd's guide has for a full database. */
  async defragmentAndDisarm(): Promise<void> {
    await this.call("maintenance/defragment");
    const { header } = await this.call("maintenance/status");
    await this.call("maintenance/alarm", { action: "DEACTIVATE", alarm: "NOSPACE", memberID: header.member_id });
  }
}

const SYNOD = [process.execPath, MAIN, "etcd"];

describe.for([
  { name: "synod", command: SYNOD, isMissing: false },
  { name: "etcd", command: ["etcd", "--backend-batch-limit=1"], isMissing: findEtcd() === null },
])("$name takes writes again after a compaction at the revision that emptied it", ({ command, isMissing }) => {
  test.skipIf(isMissing).for([
    { name: "a delete", path: "kv/deleterange", body: ALL_KEYS },
    { name: "a transaction", path: "kv/txn", body: { success: [{ request_delete_range: ALL_KEYS }] } },
    { name: "a revoked lease", path: "lease/revoke", body: { ID: 1 } },
    { name: "a delete, and after a restart", path: "kv/deleterange", body: ALL_KEYS, restarts: true },
  ])("with $name", async ({ path, body, restarts }) => {
    const server = await Server.start(command);
    await server.fill(1);
    const { revision } = (await server.call(path, body)).header;
    await server.call("kv/compaction", { revision, physical: true });
    if (restarts) await server.restart();
    await server.defragmentAndDisarm();
    expect(Number((await server.call("maintenance/status")).dbSize)).toBeLessThan(500_000);
    expect(await server.fill()).toBeGreaterThan(3);
  });
});

test("synod takes writes again after an automatic compaction", async () => {
  const server = await Server.start([...SYNOD, "--auto-compaction-retention=1s"]);
  await server.fill();
  const { header } = await server.call("kv/deleterange", ALL_KEYS);
  const older = { ...ALL_KEYS, revision: Number(header.revision) - 1, count_only: true };
  await expect.poll(async () => (await server.call("kv/range", older)).message).toContain("compacted");
  await server.defragmentAndDisarm();
  expect(await server.fill()).toBeGreaterThan(3);
});
