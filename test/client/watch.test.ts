import { describe, expect, it, onTestFinished } from "vitest";
import { type ClientOptions, SynodClient } from "../../src/client/client.ts";
import type { Change } from "../../src/client/watches/change.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { keysWithPrefix } from "../../src/store/key-range.ts";
import { FakeService } from "../server/http/fake-service.ts";
import { eventually, startApi } from "../server/http/fixture.ts";

function clientOf(endpoints: readonly string[], options: Partial<ClientOptions> = {}): SynodClient {
  const client = new SynodClient({ endpoints, ...options });
  onTestFinished(() => client.close());
  return client;
}

/** Two members with the same history. */
async function twoMembers(): Promise<{
  services: FakeService[];
  endpoints: string[];
  write: (...keys: string[]) => void;
}> {
  const [{ service: first, endpoint }, { service: second, endpoint: other }] = [await startApi(), await startApi()];
  second.state = first.state;
  return {
    services: [first, second],
    endpoints: [endpoint, other],
    write: (...keys) => {
      first.change(keys);
      second.watches.changed();
    },
  };
}

async function take(changes: AsyncIterator<Change, unknown>, count: number): Promise<(string | undefined)[]> {
  const keys: (string | undefined)[] = [];
  while (keys.length < count) {
    const { value, done } = await changes.next();
    if (done === true) break;
    keys.push((value as Change).key);
  }
  return keys;
}

describe("a watch", () => {
  it("yields each change with its value and the previous one", async () => {
    const { endpoint, service } = await startApi();
    const watch = clientOf([endpoint]).watch("config/");
    await watch.begun;
    service.change(["config/a"], "1");
    service.change(["other"], "1");
    service.change(["config/a"], "2");
    service.change(["config/a"], "");
    const seen = [];
    for await (const { type, key, value, revision, previous } of watch) {
      seen.push([type, key, value, revision, previous?.value]);
      if (type === "delete") break;
    }
    expect(seen).toEqual([
      ["put", "config/a", "1", 2, undefined],
      ["put", "config/a", "2", 4, "1"],
      ["delete", "config/a", null, 5, "2"],
    ]);
    await eventually(() => service.watches.size === 0, "the watch to end on the member");
  });

  it("yields whole revisions, and progress", async () => {
    const { endpoint, service } = await startApi();
    const revisions = clientOf([endpoint]).watch("a", { from: 2 }).revisions();
    service.change(["a/1", "b", "a/2"]);
    service.change(["b"]);
    const first = (await revisions.next()).value;
    expect([first?.revision, first?.changes.map(({ key }) => key)]).toEqual([2, ["a/1", "a/2"]]);
    expect((await revisions.next()).value).toEqual({ revision: 3, changes: [] });
  });

  it("can begin with the keys that exist, and misses nothing after that", async () => {
    const { endpoint, service } = await startApi();
    for (const key of ["config/b", "config/a", "other"]) service.change([key], "x".repeat(700_000));
    const revisions = clientOf([endpoint]).watch("config/", { current: true }).revisions();
    const current = revisions.next();
    await eventually(() => service.requests > 0, "the first page");
    service.change(["config/c"]);
    expect((await current).value).toMatchObject({
      revision: 4,
      changes: [
        { type: "put", revision: 3, previous: null },
        { type: "put", revision: 2 },
      ],
    });
    expect((await revisions.next()).value).toMatchObject({ revision: 5, changes: [{ type: "put" }] });
  });

  it("joins a revision that comes in parts", async () => {
    const { endpoint, service } = await startApi();
    const keys = Array.from({ length: 3000 }, (_, index) => `a/${index}`).toSorted();
    for (const key of keys) service.change([key], "x".repeat(1000));
    const revisions = clientOf([endpoint]).watch("a").revisions();
    await eventually(() => service.watches.size === 1, "the watch to begin");
    const all = keysWithPrefix(Buffer.from("a"));
    const success = [{ type: "delete", ...all, returnPrevious: false }] as const;
    service.execute({
      type: "transaction",
      transaction: { compares: [], success, failure: [] },
      retry: { kind: "none" },
    });
    expect((await revisions.next()).value?.changes.map(({ key }) => key)).toEqual(keys);
  });

  it("continues on another member, without a missed or duplicated change", async () => {
    const { services, endpoints, write } = await twoMembers();
    const watch = clientOf(endpoints).watch("", { from: 1 });
    const changes = watch[Symbol.asyncIterator]();
    write("a");
    expect(await take(changes, 1)).toEqual(["a"]);
    for (let round = 0; round < 4; round++) {
      const current = services.find((service) => service.watches.size > 0);
      current?.watches.endAll(new SynodError("SYNOD_ERR_NO_LEADER"));
      write("b", "c");
      write("d");
      expect(await take(changes, 3)).toEqual(["b", "c", "d"]);
    }
  });

  it.each([{}, { current: true }])("with %j has a revision to continue from once it has begun", async (options) => {
    const { endpoint, service } = await startApi();
    for (const value of ["old", ""]) service.change(["a"], value);
    const client = clientOf([endpoint]);
    const first = client.watch("", options);
    await first.begun;
    expect(first.revision).toBe(service.state.revision);
    first.close();
    service.change(["b"]);
    expect(await take(client.watch("", { from: first.revision + 1 })[Symbol.asyncIterator](), 1)).toEqual(["b"]);
  });

  it("keeps its revision before changes that the loop has not had, also on another member", async () => {
    const { services, endpoints, write } = await twoMembers();
    write("a");
    const client = clientOf(endpoints);
    const [later, current] = [client.watch(""), client.watch("", { current: true })];
    await Promise.all([later.begun, current.begun]);
    write("b");
    await client.get("b");
    services[0]?.watches.endAll(new SynodError("SYNOD_ERR_NO_LEADER"));
    await eventually(() => services[1]?.watches.size === 1, "the move");
    await client.get("b");
    expect([later.revision, current.revision]).toEqual([2, 0]);
  });

  it("survives a broken connection", async () => {
    const { endpoint, api, service } = await startApi();
    const changes = clientOf([endpoint]).watch("", { from: 1 })[Symbol.asyncIterator]();
    service.change(["a"]);
    expect(await take(changes, 1)).toEqual(["a"]);
    const port = Number(endpoint.split(":")[1]);
    await api.close();
    service.change(["b"]);
    await startApi({}, service, port);
    service.change(["c"]);
    expect(await take(changes, 2)).toEqual(["b", "c"]);
  });

  it("receives no more than a slow loop can take, and does not hold up other watches", async () => {
    const { endpoint, service } = await startApi();
    const client = clientOf([endpoint]);
    const slow = client.watch("", { from: 1 })[Symbol.asyncIterator]();
    const fast = client.watch("", { from: 1 })[Symbol.asyncIterator]();
    const keys = Array.from({ length: 60 }, (_, index) => `key-${index}`);
    for (const key of keys) service.change([key], "x".repeat(100_000));
    expect(await take(fast, keys.length)).toEqual(keys);
    await eventually(() => service.watches.size === 1, "the slow watch to pause");
    expect(await take(slow, keys.length)).toEqual(keys);
  });

  it("throws when the changes that it needs were compacted", async () => {
    const { endpoint, service } = await startApi();
    for (const key of ["a", "b", "c"]) service.change([key]);
    service.execute({ type: "compact", revision: 4, retry: { kind: "none" } });
    const changes = clientOf([endpoint]).watch("", { from: 2 })[Symbol.asyncIterator]();
    await expect(changes.next()).rejects.toMatchObject({
      code: "SYNOD_ERR_COMPACTED",
      details: { compactRevision: 4 },
    });
  });

  it("yields nothing more once it is closed, even within a revision", async () => {
    const { endpoint, service } = await startApi();
    service.change(["a", "b"]);
    const watch = clientOf([endpoint]).watch("", { current: true });
    const changes = watch[Symbol.asyncIterator]();
    await changes.next();
    watch.close();
    expect([await take(changes, 1), watch.revision]).toEqual([[], 0]);
  });

  it("ends with its signal, and with its client", async () => {
    const { endpoint, service } = await startApi();
    const client = clientOf([endpoint]);
    const controller = new AbortController();
    const loops = [client.watch("", { signal: controller.signal }), client.watch("")].map((watch) =>
      take(watch[Symbol.asyncIterator](), 1),
    );
    await eventually(() => service.watches.size === 2, "both watches");
    controller.abort();
    expect(await loops[0]).toEqual([]);
    await client.close();
    expect(await loops[1]).toEqual([]);
  });

  it("is refused at once if its client has 10,000, instead of retrying forever", async () => {
    const { endpoint } = await startApi();
    const client = clientOf([endpoint]);
    const watches = Array.from({ length: 10_000 }, (_, index) => client.watch(`${index}/`));
    await Promise.all(watches.map(({ begun }) => begun));
    expect(() => client.watch("one more/")).toThrow(/already has 10000 watches/);
    watches[0]?.close();
    await client.watch("one more/").begun;
  });

  it("knows the revision up to which the loop has handled everything", async () => {
    const { endpoint, service } = await startApi();
    const watch = clientOf([endpoint]).watch("", { from: 2 });
    service.change(["a", "b"]);
    service.change(["c"]);
    const seen = [];
    for await (const { key } of watch) {
      seen.push([key, watch.revision]);
      if (seen.length === 3) break;
    }
    expect(seen).toEqual([
      ["a", 1],
      ["b", 1],
      ["c", 2],
    ]);
  });

  it("resumes from its stored revision, and repeats nothing after runs with no change, one or many", async () => {
    const { endpoint, service } = await startApi();
    const client = clientOf([endpoint]);
    let stored = (await client.range("jobs/")).revision;
    for (const [run, count] of [200, 0, 0, 1, 0, 3].entries()) {
      const written = Array.from({ length: count }, (_, index) => `jobs/${run}/${index}`);
      for (const key of written) service.change([key]);
      const watch = client.watch("jobs/", { from: stored + 1 });
      await watch.begun;
      const handled: string[] = [];
      if (count === 0) watch.close();
      for await (const { key } of watch) if (handled.push(key) === count) watch.close();
      expect([handled, watch.revision]).toEqual([written, stored + count]);
      stored = watch.revision;
      if (count > 0) await client.compact(stored);
    }
  });

  it("keeps its revision on a member that is still behind `from`", async () => {
    const { endpoint, service } = await startApi();
    const watch = clientOf([endpoint]).watch("", { from: 5 });
    await watch.begun;
    service.watches.tick();
    for (const key of ["a", "b", "c", "d"]) service.change([key]);
    const seen = [];
    for await (const { changes } of watch.revisions()) {
      seen.push(watch.revision);
      if (changes.length > 0) break;
    }
    expect(new Set(seen)).toEqual(new Set([4]));
  });
});
