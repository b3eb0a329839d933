import { describe, expect, it, onTestFinished } from "vitest";
import { MEMBER_ID } from "./fake-service.ts";
import { eventually, rawSocket, startApi } from "./fixture.ts";

/** The first event for each reader: the leader that the fake member follows. */
const NEWS = {
  type: "leader",
  memberName: "m1",
  memberId: MEMBER_ID,
  cluster: null,
  leader: "m1",
  leaderId: MEMBER_ID,
  address: "127.0.0.1:1",
  ballot: { round: 1, memberName: "m1", memberId: MEMBER_ID },
};
const LEADER = `event: leader\ndata: ${JSON.stringify(NEWS)}`;

interface Reader {
  /** The next block of the stream. Blocks end with a blank line. */
  next(): Promise<string>;
  cancel(): void;
}

async function follow(url: string, lastEventId?: number): Promise<Reader> {
  const abort = new AbortController();
  onTestFinished(() => abort.abort());
  const headers = lastEventId === undefined ? {} : { "last-event-id": String(lastEventId) };
  const response = await fetch(`${url}/v1/events`, { headers, signal: abort.signal });
  expect(response.headers.get("content-type")).toBe("text/event-stream; charset=utf-8");
  const blocks = readBlocks(response.body as ReadableStream<Uint8Array>);
  const next = async (): Promise<string> => ((await blocks.next()).value as string | undefined) ?? "END";
  expect(await next()).toBe("retry: 1000");
  if (lastEventId === undefined) expect(await next()).toBe(LEADER);
  return { next, cancel: () => abort.abort() };
}

async function* readBlocks(body: ReadableStream<Uint8Array>): AsyncGenerator<string> {
  let text = "";
  const decoder = new TextDecoder();
  for await (const chunk of body) {
    text += decoder.decode(chunk, { stream: true });
    for (let end = text.indexOf("\n\n"); end !== -1; end = text.indexOf("\n\n")) {
      yield text.slice(0, end);
      text = text.slice(end + 2);
    }
  }
}

function block(event: { readonly id: number; readonly type: string }): string {
  return `id: ${event.id}\nevent: ${event.type}\ndata: ${JSON.stringify(event)}`;
}

describe("GET /v1/events", () => {
  it("starts with the current leader, in an event without an id", async () => {
    const { url, service } = await startApi();
    service.recentEvents.publish("leaderChanged", { leader: "m1" });
    const reader = await follow(url);
    const next = service.recentEvents.publish("a");
    expect(await reader.next()).toBe(block(next));
  });

  it("sends new events to every reader", async () => {
    const { url, service } = await startApi();
    const readers = [await follow(url), await follow(url)];
    const won = service.recentEvents.publish("electionWon", { ballot: { round: 3, memberName: "m1" } });
    for (const reader of readers) expect(await reader.next()).toBe(block(won));
  });

  it("resumes after the last seen event, without gaps or duplicates", async () => {
    const { url, service } = await startApi();
    const first = service.recentEvents.publish("a");
    const second = service.recentEvents.publish("b");
    const reader = await follow(url, first.id);
    expect(await reader.next()).toBe(block(second));
    expect(await reader.next()).toBe(LEADER);
    const third = service.recentEvents.publish("c");
    expect(await reader.next()).toBe(block(third));
  });

  it("reports a gap if missed events are no longer stored", async () => {
    const { url, service } = await startApi();
    const first = service.recentEvents.publish("0");
    const later = Array.from({ length: 20 }, (_, index) => service.recentEvents.publish(`${index + 1}`));
    const reader = await follow(url, first.id);
    const kept = later.slice(-8);
    expect(await reader.next()).toBe(`event: gap\ndata: {"type":"gap","lastSeen":${first.id},"next":${kept[0]?.id}}`);
    for (const event of kept) expect(await reader.next()).toBe(block(event));
    expect(await reader.next()).toBe(LEADER);
  });

  it("sends heartbeats while there are no events", async () => {
    const { url } = await startApi({ eventHeartbeatMs: 5 });
    expect(await (await follow(url)).next()).toBe(": heartbeat");
  });

  it("rejects an invalid Last-Event-ID", async () => {
    const { url } = await startApi();
    expect((await fetch(`${url}/v1/events`, { headers: { "last-event-id": "x" } })).status).toBe(400);
  });

  it("stops following when the reader disconnects", async () => {
    const { url, service } = await startApi();
    const reader = await follow(url);
    expect(service.listenerCount).toBe(1);
    reader.cancel();
    await eventually(() => service.listenerCount === 0, "the reader is let go of");
  });

  it("disconnects a reader that does not read, and no other", async () => {
    const { url, port, service } = await startApi();
    const stuck = await rawSocket(port);
    stuck.pause();
    stuck.write("GET /v1/events HTTP/1.1\r\nHost: x\r\n\r\n");
    await eventually(() => service.listenerCount === 1, "the stuck reader is there");
    const reader = await follow(url);
    const filler = "x".repeat(64 * 1024);
    for (let published = 0; service.listenerCount === 2 && published < 1000; published++) {
      const event = service.recentEvents.publish("filler", { filler });
      expect(await reader.next()).toBe(block(event));
    }
    expect(service.listenerCount).toBe(1);
  });

  it("ends the streams when the API closes", async () => {
    const { url, api, service } = await startApi({ closeGraceMs: 60_000 });
    const reader = await follow(url);
    await api.close();
    expect(await reader.next()).toBe("END");
    expect(service.listenerCount).toBe(0);
  });
});
