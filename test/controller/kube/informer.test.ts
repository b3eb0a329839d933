import type { KubernetesObject } from "@kubernetes/client-node";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { KubeClient } from "../../../src/controller/kube/client.ts";
import { Informer } from "../../../src/controller/kube/informer.ts";
import { FakeApiServer } from "../../support/fake-api-server.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const PODS = "/api/v1/namespaces/n/pods";
const pod = (name: string, labels: Record<string, string> = { app: "x" }): KubernetesObject => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, labels },
});

describe("an informer", () => {
  let server: FakeApiServer;
  let clock: ManualClock;
  let informer: Informer<string>;
  let reported: string[];
  let errors: unknown[];
  let waiting: (() => void)[];

  beforeEach(async () => {
    server = await FakeApiServer.start();
    clock = new ManualClock();
    [reported, errors, waiting] = [[], [], []];
  });
  afterEach(async () => {
    await informer.stop();
    await server.close();
  });

  function start(options: { readonly onChange?: (name: string) => void } = {}): void {
    informer = new Informer({
      client: new KubeClient(server.config),
      clock,
      place: { kind: "Pod", namespace: "n" },
      query: { labelSelector: "app=x" },
      relistMs: 60_000,
      keep: ({ metadata }) => metadata?.name ?? "",
      onChange: (name, change) => {
        reported.push(`${change} ${name}`);
        for (const wake of waiting.splice(0)) wake();
        options.onChange?.(name);
      },
      onError: (error) => {
        errors.push(error);
        for (const wake of waiting.splice(0)) wake();
      },
    });
    informer.start();
  }

  async function until(holds: () => boolean): Promise<void> {
    while (!holds()) await new Promise<void>((resolve) => waiting.push(resolve));
  }

  it("reports existing objects and their changes, but only those that match its selector", async () => {
    server.put(PODS, pod("a"));
    server.put(PODS, pod("other", { app: "y" }));
    start();
    await informer.synced;
    expect(reported).toEqual(["set a"]);
    await server.until(() => server.watchCount === 1);
    server.put(PODS, pod("b"));
    server.put(PODS, pod("b", { app: "x", more: "" }));
    server.remove(PODS, "a");
    await until(() => reported.length === 4);
    expect(reported).toEqual(["set a", "set b", "set b", "deleted a"]);
    expect(informer.values()).toEqual(["b"]);
  });

  it.each(["cleanly", "cut"] as const)("continues after a watch ended (%s) without missing changes", async (how) => {
    start();
    await server.until(() => server.watchCount === 1);
    server.endWatches(how);
    server.put(PODS, pod("a"));
    await clock.scheduled();
    clock.advance(10_000);
    await until(() => reported.length === 1);
    expect(reported).toEqual(["set a"]);
    expect(server.requests.filter(({ path, query }) => path === PODS && query.get("watch") === null)).toHaveLength(1);
  });

  it("lists again if its version is too old, and reports missed deletions", async () => {
    server.put(PODS, pod("a"));
    start();
    await server.until(() => server.watchCount === 1);
    server.endWatches("cut");
    server.remove(PODS, "a");
    server.put(PODS, pod("b"));
    server.compact();
    for (const wanted of [1, 2]) {
      await clock.scheduled();
      clock.advance(10_000);
      if (wanted === 1)
        await server.until(() => server.requests.filter(({ query }) => query.get("watch") === "true").length === 2);
    }
    await until(() => reported.length === 3);
    expect(reported.slice(1).toSorted()).toEqual(["deleted a", "set b"]);
    expect(errors).toHaveLength(1);
  });

  it("lists again regularly, and reports changes that no watch reported", async () => {
    const listed = (): number =>
      server.requests.filter(({ path, query }) => path === PODS && query.get("watch") === null).length;
    const watched = (): number => server.requests.filter(({ query }) => query.get("watch") === "true").length;
    server.put(PODS, pod("a"));
    const b = server.put(PODS, pod("b"));
    start();
    await server.until(() => server.watchCount === 1);
    // One object is deleted and one created, but the watch reports neither.
    server.objects.delete(`${PODS}/a`);
    server.objects.set(`${PODS}/c`, {
      ...b,
      metadata: { ...b.metadata, name: "c", uid: "uid-c", resourceVersion: "99" },
    });
    clock.advance(59_000);
    server.endWatches("cleanly");
    await server.until(() => watched() === 2 && server.watchCount === 1);
    expect([listed(), reported]).toEqual([1, ["set a", "set b"]]);
    clock.advance(1_000);
    server.endWatches("cleanly");
    await until(() => reported.length === 4);
    // Unchanged objects are not reported again.
    expect(reported.slice(2)).toEqual(["set c", "deleted a"]);
    expect([listed(), informer.values()]).toEqual([2, ["b", "c"]]);
    await server.until(() => watched() === 3);
    expect(errors).toEqual([]);
  });

  it("reports a recreated object as a deletion and a new object", async () => {
    server.put(PODS, pod("a"));
    start();
    await server.until(() => server.watchCount === 1);
    server.endWatches("cut");
    server.remove(PODS, "a");
    server.put(PODS, pod("a"));
    server.compact();
    for (const watches of [2, 3]) {
      await clock.scheduled();
      clock.advance(10_000);
      await server.until(() => server.requests.filter(({ query }) => query.get("watch") === "true").length === watches);
    }
    expect(reported).toEqual(["set a", "deleted a", "set a"]);
  });

  it("retries after any error with increasing pauses", async () => {
    let failures = 0;
    server.fault = () => {
      failures += 1;
      return failures <= 4 ? (failures % 2 === 0 ? "cut" : { status: 500 }) : null;
    };
    start();
    const pauses: (number | null)[] = [];
    for (let failure = 1; failure <= 4; failure++) {
      await until(() => errors.length === failure);
      await clock.scheduled();
      pauses.push(clock.nextMs);
      clock.advance(10_000);
    }
    await informer.synced;
    expect(pauses).toEqual([200, 400, 800, 1_600]);
  });

  it("reports exceptions of its listener and continues", async () => {
    server.put(PODS, pod("a"));
    start({
      onChange: () => {
        throw new Error("a listener's fault");
      },
    });
    await server.until(() => server.watchCount === 1);
    server.put(PODS, pod("b"));
    await until(() => errors.length === 2);
    expect(informer.values()).toEqual(["a", "b"]);
  });

  it("stays stopped", async () => {
    start();
    await server.until(() => server.watchCount === 1);
    await informer.stop();
    await server.until(() => server.watchCount === 0);
    const asked = server.requests.length;
    server.put(PODS, pod("a"));
    clock.advance(3_600_000);
    await new Promise(setImmediate);
    expect(server.requests).toHaveLength(asked);
    expect(reported).toEqual([]);
    expect(errors).toEqual([]);
  });
});
