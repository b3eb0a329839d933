import { describe, expect, it, onTestFinished } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { errorOf, eventually, rawSocket, startApi } from "./fixture.ts";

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
