import { expect, it, vi } from "vitest";
import { untilAborted } from "../../../src/base/time/abort-signals.ts";
import type { SynodClient } from "../../../src/index.ts";
import { Versions } from "../../../src/store/mvcc/versions.ts";
import { runSynod } from "../../cli/run-synod.ts";
import { eventually } from "../../server/http/fixture.ts";
import { tcpProxy } from "../../support/tcp-proxy.ts";
import { start } from "../start.ts";

interface Scene {
  readonly client: SynodClient;
  readonly url: string;
  /** Waits until the member has this many watches. Then it writes and deletes data beside the lock. */
  readonly churn: (watches: number) => Promise<void>;
}

const NAME = "orders";
const nothing = (): void => {};

/** Fills all places, and lets one more contender wait. */
async function contend({ churn }: Scene, limit: number, take: (work: () => unknown) => Promise<unknown>) {
  const churned = churn(limit + 1);
  await Promise.all(Array.from({ length: limit + 1 }, () => take(() => churned)));
}

const RECIPES: Record<string, (scene: Scene) => Promise<unknown>> = {
  "a free lock": ({ client }) => client.withLock(NAME, nothing),
  "a lock without a wait": ({ client }) => client.withLock(NAME, nothing, { waitMs: 0 }),
  "several locks": ({ client }) => client.withLocks([NAME, `${NAME}/1`], nothing),
  "a waiter": (scene) => contend(scene, 1, (work) => scene.client.withLock(NAME, work)),
  "a semaphore": (scene) => contend(scene, 2, (work) => scene.client.withSemaphore(NAME, work, { limit: 2 })),
  "a tick": ({ client }) => client.oncePerTick(NAME, nothing, { everyMs: 3_600_000 }),
  "an election with an observer": async ({ client, churn }) => {
    void churn(1).then(() => client.whileLeading(NAME, ({ signal }) => untilAborted(signal)));
    for await (const leader of client.watchLeader(NAME)) if (leader !== null) break;
  },
  partitions: ({ client, churn }) => {
    void client.sharePartitions(NAME, ["1"], ({ signal }) => untilAborted(signal));
    return churn(3);
  },
  "a registration": ({ client, churn }) => client.register(`${NAME}/a`, "").then(() => churn(1)),
  "synod lock": async ({ url }) => expect((await runSynod(url, ["lock", NAME, "--", "true"])).code).toBe(0),
  "synod locks": ({ client, url }) =>
    client.withLock(NAME, async () => expect(String((await runSynod(url, ["locks"])).output)).toContain("holds")),
};

it("no recipe receives or visits the 50,000 keys beside its lock, even while they change", async () => {
  const { service, port, connect } = await start();
  const keysFrom = (first: number): string[] => Array.from({ length: 100 }, (_, at) => `${NAME}/${first + at}`);
  for (let first = 0; first < 50_000; first += 100) service.change(keysFrom(first));
  service.change([`${NAME}/${"0".repeat(3_000)}`], "v".repeat(1_000_000));
  const churn = async (watches: number): Promise<void> => {
    await eventually(() => service.watches.size >= watches, "the recipe watches");
    for (const value of ["v".repeat(5_000), ""]) service.change(keysFrom(50_000), value);
  };
  const visits = vi.spyOn(Versions.prototype, "at");
  for (const [name, recipe] of Object.entries(RECIPES)) {
    const proxy = await tcpProxy(port);
    const client = connect({ endpoints: [proxy.url] });
    await recipe({ client, url: proxy.url, churn });
    await client.close();
    await eventually(() => service.watches.size === 0, "the watches have ended");
    expect.soft(proxy.bytes, name).toBeLessThan(3_000);
    expect.soft(visits.mock.calls.length, name).toBeLessThan(1_000);
    visits.mockClear();
  }
});
