import { describe, expect, it, onTestFinished, vi } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import type { FakeService } from "./fake-service.ts";
import { connectionsTo, errorOf, eventually, rawSocket, startApi } from "./fixture.ts";

/** The documents of a response to `GET /v1/watch`. */
async function* watch(url: string, headers: Record<string, string> = {}): AsyncGenerator<unknown, void> {
  const abort = new AbortController();
  onTestFinished(() => abort.abort());
  const response = await fetch(url, { headers, signal: abort.signal });
  expect(response.status).toBe(200);
  const decoder = new TextDecoder();
  const end = headers["accept"] === undefined ? "\n" : "\n\n";
  let text = "";
  try {
    for await (const chunk of response.body as ReadableStream<Uint8Array>) {
      text += decoder.decode(chunk, { stream: true });
      for (let at = text.indexOf(end); at !== -1; at = text.indexOf(end)) {
        const part = text.slice(0, at);
        text = text.slice(at + end.length);
        yield end === "\n" ? JSON.parse(part) : part;
      }
    }
  } finally {
    abort.abort();
  }
}

const base64 = (text: string): string => Buffer.from(text).toString("base64");

describe("GET /v1/watch", () => {
  it("sends one document for each revision, after one that says where the watch begins", async () => {
    const { url, service } = await startApi();
    const documents = watch(`${url}/v1/watch?prefix=config/`);
    expect((await documents.next()).value).toEqual({ revision: 1, changes: [] });
    service.change(["config/a", "other", "config/b"], "1");
    service.change(["config/a"], "");
    const record = { value: base64("1"), createRevision: 2, modRevision: 2, version: 1 };
    expect((await documents.next()).value).toEqual({
      revision: 2,
      changes: [
        { type: "put", key: "config/a", ...record },
        { type: "put", key: "config/b", ...record },
      ],
    });
    expect((await documents.next()).value).toEqual({
      revision: 3,
      changes: [{ type: "delete", key: "config/a", previous: record }],
    });
  });

  it("begins at a past revision, and can leave out previous values", async () => {
    const { url, service } = await startApi();
    for (const value of ["1", "2", "3"]) service.change(["a"], value);
    const documents = watch(`${url}/v1/watch?key=a&from=3&previous=false`);
    expect((await documents.next()).value).toEqual({ revision: 2, changes: [] });
    const record = { type: "put", key: "a", createRevision: 2 };
    for (const [value, revision] of [["2", 3] as const, ["3", 4] as const])
      expect((await documents.next()).value).toEqual({
        revision,
        changes: [{ ...record, value: base64(value), modRevision: revision, version: revision - 1 }],
      });
  });

  it("reports progress while the watched keys do not change", async () => {
    const { url, service } = await startApi({ watchHeartbeatMs: 20 });
    const documents = watch(`${url}/v1/watch?prefix=a`);
    await documents.next();
    service.change(["b"]);
    service.watches.tick();
    const revisions: number[] = [];
    while (!revisions.includes(2)) revisions.push(((await documents.next()).value as { revision: number }).revision);
    expect(revisions).toEqual(revisions.toSorted());
  });

  it("sends server-sent events on request, and resumes after the last one", async () => {
    const { url, service } = await startApi();
    for (const key of ["a", "b"]) service.change([key]);
    const events = watch(`${url}/v1/watch`, { accept: "text/event-stream", "last-event-id": "2" });
    expect((await events.next()).value).toBe('id: 2\nevent: changes\ndata: {"revision":2,"changes":[]}');
    expect((await events.next()).value).toMatch(
      /^id: 3\nevent: changes\ndata: \{"revision":3,"changes":\[\{"type":"put","key":"b"/,
    );
  });

  it("ends with a document that says why", async () => {
    const { url, service } = await startApi();
    const documents = watch(`${url}/v1/watch`);
    await documents.next();
    service.watches.endAll(new SynodError("SYNOD_ERR_NO_LEADER"));
    expect((await documents.next()).value).toMatchObject({ code: "SYNOD_ERR_NO_LEADER", retryable: true });
    expect((await documents.next()).done).toBe(true);
  });

  it("ends when the member stops", async () => {
    const { url, api } = await startApi();
    const documents = watch(`${url}/v1/watch`);
    await documents.next();
    const closed = api.close();
    expect((await documents.next()).value).toMatchObject({ code: "SYNOD_ERR_STOPPING" });
    await closed;
  });

  it.each([
    ["from=x", "SYNOD_ERR_BAD_REQUEST"],
    ["prefix=%ff", "SYNOD_ERR_BAD_REQUEST"],
    ["key=gr%f6%df", "SYNOD_ERR_BAD_REQUEST"],
    ["from=0", "SYNOD_ERR_BAD_REQUEST"],
    ["prefix=a&key=a", "SYNOD_ERR_BAD_REQUEST"],
    ["previous=1", "SYNOD_ERR_BAD_REQUEST"],
    ["form=2", "SYNOD_ERR_BAD_REQUEST"],
    ["current=true&from=2", "SYNOD_ERR_BAD_REQUEST"],
    ["key=", "SYNOD_ERR_KEY_LENGTH"],
  ])("refuses ?%s", async (query, code) => {
    const { url } = await startApi();
    expect((await errorOf(fetch(`${url}/v1/watch?${query}`))).body.code).toBe(code);
  });

  it("refuses a revision that was compacted, and says which ones are left", async () => {
    const { url, service } = await startApi();
    for (const key of ["a", "b", "c"]) service.change([key]);
    service.execute({ type: "compact", revision: 3, retry: { kind: "none" } });
    const { status, body } = await errorOf(fetch(`${url}/v1/watch?from=2`));
    expect([status, body.code, body.details]).toEqual([410, "SYNOD_ERR_COMPACTED", { compactRevision: 3 }]);
  });

  it("buffers little for a reader that does not read, which gets everything later", async () => {
    const { url, port, service } = await startApi();
    const idle = await rawSocket(port);
    idle.pause();
    idle.write("GET /v1/watch?from=2 HTTP/1.1\r\nhost: x\r\n\r\n");
    await eventually(() => service.watches.size === 1, "the watch");
    const value = "x".repeat(100_000);
    for (let count = 0; count < 300; count++) service.change(["a"], value);
    await eventually(() => service.watches.lag > 100, "the idle reader to lag");
    const fast = watch(`${url}/v1/watch?from=2&previous=false`);
    for (let revision = 1; revision <= 301; revision++) expect((await fast.next()).value).toMatchObject({ revision });
    let received = 0;
    idle.on("data", (chunk: Buffer) => (received += chunk.length)).resume();
    await eventually(() => service.watches.lag === 0, "the idle reader to catch up");
    expect(received).toBeGreaterThan(300 * value.length);
  });
});

describe("GET /v1/watch?current=true", () => {
  interface Document {
    readonly revision: number;
    readonly changes: readonly { readonly type: string; readonly key: string; readonly value?: string }[];
    readonly current?: true;
    readonly more?: true;
  }
  const EVENTS = { accept: "text/event-stream" };
  const CLUSTER = "c".repeat(32);
  const keysOf = (count: number): string[] => Array.from({ length: count }, (_, index) => `a/${1000 + index}`);
  const compact = (service: FakeService): void =>
    service.execute({ type: "compact", revision: service.state.revision, retry: { kind: "none" } });

  /** Holds back the third read, which follows those of the revision and of the first page. Returns what releases it. */
  function holdSecondPage(service: FakeService): () => Promise<void> {
    const held = Promise.withResolvers<() => void>();
    const read = service.read.bind(service);
    const spy = vi.spyOn(service, "read").mockImplementation((...parameters) => {
      if (spy.mock.calls.length === 3) held.resolve(() => read(...parameters));
      else read(...parameters);
    });
    return async () => (await held.promise)();
  }

  it("sends the keys of one moment in pages, marks the last, and goes on without a gap", async () => {
    const { url, service } = await startApi({ watchHeartbeatMs: 1 });
    service.change([...keysOf(100), "b"], "old");
    const release = holdSecondPage(service);
    const documents = watch(`${url}/v1/watch?prefix=a/&current=true`);
    const next = async () => (await documents.next()).value as Document;
    const pages = [await next()];
    service.change(["a/1000", "a/1099", "a/new"], "new");
    service.change(["a/1050"], "");
    // Heartbeats are due meanwhile. One that was sent would end the list early.
    await new Promise((resolve) => setTimeout(resolve, 10));
    await release();
    while (pages.at(-1)?.more === true) pages.push(await next());
    expect(pages.length).toBeGreaterThan(2);
    for (const page of pages) expect(page).toMatchObject({ revision: 2, current: true });
    const record = { type: "put", value: base64("old"), createRevision: 2, modRevision: 2, version: 1 };
    expect(pages.flatMap(({ changes }) => changes)).toEqual(keysOf(100).map((key) => ({ ...record, key })));
    const later: Document[] = [];
    while (later.at(-1)?.revision !== 4) later.push(await next());
    expect(later.filter(({ current }) => current)).toEqual([]);
    const changes = later.flatMap((document) => document.changes).map(({ type, key }) => `${type} ${key}`);
    expect(changes).toEqual(["put a/1000", "put a/1099", "put a/new", "delete a/1050"]);
  });

  it.each([
    ["key=a", ["a"]],
    ["key=missing", []],
    ["prefix=missing", []],
    ["previous=false", ["a", "ab"]],
  ])("with %s sends %j", async (query, keys) => {
    const { url, service } = await startApi();
    service.change(["a", "ab"]);
    const read = vi.spyOn(service, "read");
    const { value } = await watch(`${url}/v1/watch?current=true&${query}`).next();
    expect(value).toEqual({ revision: 2, changes: keys.map((key) => expect.objectContaining({ key })), current: true });
    expect(read.mock.calls[0]?.[1]).toBe("linearizable");
  });

  it("gives an event id only to the last page", async () => {
    const { url, service } = await startApi();
    service.change(keysOf(11));
    const events = watch(`${url}/v1/watch?current=true`, EVENTS);
    expect((await events.next()).value).toMatch(/^event: changes\ndata: .*"current":true,"more":true\}$/);
    expect((await events.next()).value).toMatch(/^id: 2\nevent: changes\ndata: .*"current":true\}$/);
  });

  it.each([
    ["resumes after an event", `3.${CLUSTER}`, /^id: 3\..*"changes":\[\]\}$/s],
    ["begins again if the history is gone", `1.${CLUSTER}`, /^id: 4\..*"current":true\}$/s],
    ["begins again in another cluster", `3.${"d".repeat(32)}`, /^id: 4\..*"current":true\}$/s],
  ])("%s", async (_name, id, first) => {
    const { url, service } = await startApi();
    service.cluster = CLUSTER;
    for (const key of ["a", "b", "c"]) service.change([key]);
    compact(service);
    const events = watch(`${url}/v1/watch?current=true`, { ...EVENTS, "last-event-id": id });
    expect((await events.next()).value).toMatch(first);
    expect(service.watches.size).toBe(1);
  });

  it.each<[string, (service: FakeService) => void]>([
    ["SYNOD_ERR_FORBIDDEN", (service) => (service.refuse = () => new SynodError("SYNOD_ERR_FORBIDDEN"))],
    ["SYNOD_ERR_NO_LEADER", (service) => service.watches.endAll(new SynodError("SYNOD_ERR_NO_LEADER"))],
  ])("ends an incomplete list with %s", async (code, harm) => {
    const { url, service } = await startApi();
    service.change(keysOf(11));
    const release = holdSecondPage(service);
    const documents = watch(`${url}/v1/watch?current=true`);
    expect((await documents.next()).value).toMatchObject({ more: true });
    harm(service);
    await release();
    expect((await documents.next()).value).toMatchObject({ code });
    expect((await documents.next()).done).toBe(true);
    await eventually(() => service.watches.size === 0, "the end of the watch");
  });

  it("reads no further than a slow client, and stops when it leaves", async () => {
    const { port, service } = await startApi();
    for (const key of keysOf(400)) service.change([key], "x".repeat(100_000));
    const socket = (await rawSocket(port)).pause();
    socket.write("GET /v1/watch?current=true HTTP/1.1\r\nHost: localhost\r\n\r\n");
    const unsent = (): number => connectionsTo(port)[0]?.writableLength ?? 0;
    await eventually(() => unsent() > 0, "a full connection");
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(unsent()).toBeLessThan(2 ** 21);
    const { requests } = service;
    expect(requests).toBeLessThan(60);
    socket.destroy();
    await eventually(() => service.watches.size === 0, "the end of the watch");
    expect(service.requests).toBeLessThanOrEqual(requests + 1);
  });

  it("begins no watch for a client that has left during the first read", async () => {
    const { port, service } = await startApi();
    service.holding = true;
    const socket = await rawSocket(port);
    socket.write("GET /v1/watch?current=true HTTP/1.1\r\nHost: localhost\r\n\r\n");
    await eventually(() => service.heldCount === 1, "the read");
    socket.resetAndDestroy();
    await eventually(() => connectionsTo(port).length === 0, "the end of the connection");
    await new Promise(setImmediate);
    const begin = vi.spyOn(service, "watch");
    service.release();
    await new Promise(setImmediate);
    expect(begin).not.toHaveBeenCalled();
  });
});
