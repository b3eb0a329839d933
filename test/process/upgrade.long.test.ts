import { join } from "node:path";
import { expect, it } from "vitest";
import { SynodClient } from "../../src/client/client.ts";
import { fetchStatus } from "../../src/engine/calls/member-client.ts";
import { NEXT_VERSION } from "../support/next-release/next-version.ts";
import { STEP_TIMEOUT_MS, until } from "../harness/process/cluster.ts";
import { call, get, put } from "../harness/process/http.ts";
import { SeparateMembers } from "../harness/process/separate-members.ts";
import { freePorts } from "../harness/free-ports.ts";

const NAMES = ["n1", "n2", "n3"];

/** The environment that makes `synod node` one release or the other. */
const THIS = {};
const NEXT = { SYNOD_TEST_HOOK: join(import.meta.dirname, "../support/next-release/hook.ts") };
const NEXT_HELD = { ...NEXT, SYNOD_HOLD_STATE_VERSION: String(NEXT_VERSION - 1) };
type Release = Readonly<Record<string, string>>;

/** Three members that keep their addresses, and can each run either release. A fourth can join them. */
class MixedVersionCluster {
  readonly members: SeparateMembers;
  readonly #ports: readonly number[];

  constructor(members: SeparateMembers, ports: readonly number[]) {
    this.members = members;
    this.#ports = ports;
  }

  url(name: string): string {
    return `http://127.0.0.1:${this.#portOf(name)}`;
  }

  async start(names: readonly string[], env: Release): Promise<void> {
    await this.members.start(names, { ports: names.map((name) => this.#portOf(name)), env });
  }

  /** Restarts the members one at a time. */
  async roll(names: readonly string[], release: Release): Promise<void> {
    for (const name of names) {
      await this.members.stop(name);
      await this.start([name], release);
      await this.untilServing();
    }
  }

  untilServing(): Promise<void> {
    return until("all members serve, and have all links", async () => {
      for (const name of NAMES) {
        const { code } = await get(this.url(name), "missing");
        if (code !== "SYNOD_ERR_NOT_FOUND") return `${name}: ${code}`;
        const status = await fetchStatus(this.url(name), STEP_TIMEOUT_MS);
        if (status?.peers.every(({ link }) => link === "up") !== true) return `${name} lacks a link`;
      }
      return null;
    });
  }

  untilRaised(): Promise<void> {
    return until("every member has the next version of the state", async () => {
      const statuses = await Promise.all(NAMES.map((name) => fetchStatus(this.url(name), STEP_TIMEOUT_MS)));
      const versions = statuses.map((status) => status?.stateVersion);
      return versions.every((version) => version === NEXT_VERSION) ? null : `versions ${versions.join(", ")}`;
    });
  }

  #portOf(name: string): number {
    return this.#ports[Number(name.slice(1)) - 1] as number;
  }
}

function withCluster(release: Release, body: (cluster: MixedVersionCluster) => Promise<void>): Promise<void> {
  return SeparateMembers.use(async (members) => {
    const cluster = new MixedVersionCluster(members, await freePorts(4));
    await cluster.start(NAMES, release);
    await members.bootstrap();
    await cluster.untilServing();
    await body(cluster);
  });
}

/** Runs `body` while a client writes. Fails if a write fails, or if the last one is missing afterwards. */
async function whileWriting(cluster: MixedVersionCluster, body: () => Promise<void>): Promise<void> {
  await using client = new SynodClient({ endpoints: NAMES.map((name) => cluster.url(name)) });
  const done = new AbortController();
  let writes = 0;
  const write = async (): Promise<void> => {
    while (!done.signal.aborted) await client.put("count", String(++writes));
  };
  const writing = write();
  await Promise.race([body(), writing]).finally(() => done.abort());
  await writing;
  expect((await get(cluster.url("n1"), "count")).body).toBe(String(writes));
}

it("a rolling update refuses the new command until every member knows it, and from then on none can roll back", () =>
  withCluster(THIS, async (cluster) => {
    expect((await put(cluster.url("n1"), "before", "1")).status).toBe(200);
    await whileWriting(cluster, async () => {
      await cluster.roll(["n1"], NEXT);
      expect(await put(cluster.url("n1"), "next/key", "early")).toMatchObject({
        status: 503,
        code: "SYNOD_ERR_UPDATING",
        body: expect.stringMatching(/n2, n3|n3, n2/) as string,
      });
      // Until the last member is updated, each of them can roll back.
      await cluster.roll(["n1"], THIS);
      await cluster.roll(["n1", "n2"], NEXT);
      expect(await put(cluster.url("n2"), "next/key", "early")).toMatchObject({ code: "SYNOD_ERR_UPDATING" });
      await cluster.roll(["n3"], NEXT);
      await cluster.untilRaised();
    });
    expect((await put(cluster.url("n3"), "next/key", "2")).status).toBe(200);

    await cluster.members.stopAll();
    for (const name of NAMES)
      await expect(cluster.start([name], THIS)).rejects.toThrow(
        new RegExp(`SYNOD_ERR_VERSION.*has state version ${NEXT_VERSION}`, "s"),
      );
    await cluster.start(NAMES, NEXT);
    await cluster.untilServing();
    const values = await Promise.all(["before", "next/key"].map((key) => get(cluster.url("n1"), key)));
    expect(values.map(({ body }) => body)).toEqual(["1", "2"]);
  }));

it("members that hold the state version refuse the new command, and can roll back", () =>
  withCluster(NEXT_HELD, async (cluster) => {
    const heldVersion = async () => (await fetchStatus(cluster.url("n1"), STEP_TIMEOUT_MS))?.stateVersion;
    await expect.poll(heldVersion).toBe(NEXT_VERSION - 1);
    expect(await put(cluster.url("n1"), "next/key", "1")).toMatchObject({
      code: "SYNOD_ERR_UPDATING",
      body: expect.stringContaining("holdStateVersion") as string,
    });
    await cluster.roll(NAMES, THIS);
  }));

it("a new cluster raises its state by itself, and then refuses a new member that does not know that version", () =>
  withCluster(NEXT, async (cluster) => {
    await cluster.untilRaised();
    await cluster.start(["n4"], THIS);
    const body = JSON.stringify({ address: new URL(cluster.url("n4")).host });
    const headers = { "content-type": "application/json" };
    expect(await call(`${cluster.url("n1")}/v1/members`, { method: "POST", headers, body })).toMatchObject({
      status: 409,
      code: "SYNOD_ERR_VERSION",
    });
  }));
