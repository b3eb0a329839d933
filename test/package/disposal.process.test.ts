import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { startCluster } from "../../src/local/testing/index.ts";
import { startMember } from "../../src/replica/embedded/index.ts";
import { start } from "../client/start.ts";
import { PUBLIC_CALLS } from "../docs/public-calls.ts";
import { counter } from "../replica/one-log.ts";
import { KEY, plan } from "../replica/replicas.ts";

interface Opened {
  readonly resource: Disposable | AsyncDisposable;
  /** Whether the effect of closing can be seen, such as a deleted key or a port that refuses connections. */
  isClosed(): boolean | Promise<boolean>;
}

const isRefused = (call: Promise<unknown>): Promise<boolean> =>
  call.then(
    () => false,
    () => true,
  );
const hasStoppedListening = (url: string): Promise<boolean> => isRefused(fetch(new URL("/livez", url)));

/** Opens one resource of each public type that users must close. */
const RESOURCES: Record<string, () => Promise<Opened>> = {
  async SynodClient() {
    const { client } = await start();
    return { resource: client, isClosed: () => isRefused(client.get("a")) };
  },
  async Lease() {
    const { client } = await start();
    const lease = await client.keepLease();
    await client.put("a", "1", { lease: lease.id });
    return { resource: lease, isClosed: async () => (await client.get("a")) === null };
  },
  async Registration() {
    const { client } = await start();
    return { resource: await client.register("a", "1"), isClosed: async () => (await client.get("a")) === null };
  },
  async Watch() {
    const watch = (await start()).client.watch("a");
    await watch.begun;
    return { resource: watch, isClosed: () => watch.isClosed };
  },
  async Mirror() {
    const mirror = await (await start()).client.mirror("a");
    return { resource: mirror, isClosed: () => !mirror.isCurrent };
  },
  async Replica() {
    const { start: startReplica, addressOf } = await plan("a");
    const replica = await startReplica(counter, "a");
    return { resource: replica, isClosed: () => hasStoppedListening(`http://${addressOf("a")}`) };
  },
  async Member() {
    const { directory, peers, addressOf } = await plan("a");
    const member = await startMember({ name: "a", data: join(directory, "a"), peers, key: KEY, logLevel: "silent" });
    return { resource: member, isClosed: () => hasStoppedListening(`http://${addressOf("a")}`) };
  },
  async Cluster() {
    const cluster = await startCluster();
    return { resource: cluster, isClosed: () => hasStoppedListening(String(cluster.endpoints[0])) };
  },
};

describe("await using", () => {
  it("is tested for each public type with a method that ends it", () => {
    const ending = /^(\w+)\.(close|release|stop|end|cancel|destroy|dispose|resign|unlock)$/;
    const types = new Set(PUBLIC_CALLS.flatMap(({ name }) => ending.exec(name)?.[1] ?? []));
    expect(new Set(Object.keys(RESOURCES))).toEqual(types);
  });

  it.for(Object.entries(RESOURCES))("closes a %s at the end of its block", async ([, open]) => {
    const { resource, isClosed } = await open();
    {
      await using _ = resource;
      expect(await isClosed()).toBe(false);
    }
    expect(await isClosed()).toBe(true);
  });
});
