import { array, assert, nat, property } from "fast-check";
import { describe, expect, it } from "vitest";
import { EventStreamParser, followStream, type StreamEvent } from "../../../src/client/admin/event-stream.ts";
import { serve } from "../../support/serve.ts";

function parse(...pieces: (string | Uint8Array)[]): StreamEvent[] {
  const events: StreamEvent[] = [];
  const parser = new EventStreamParser((event) => events.push(event));
  for (const piece of pieces) parser.push(typeof piece === "string" ? new TextEncoder().encode(piece) : piece);
  return events;
}

describe("the event stream parser", () => {
  it("reads id, type and data of an event", () => {
    expect(parse("id: 7\nevent: electionWon\ndata: {}\n\n")).toEqual([{ id: "7", type: "electionWon", data: "{}" }]);
  });

  it("joins several data lines and keeps the id for events that have none", () => {
    expect(parse("id: 1\ndata: a\ndata: b\n\ndata:c\n\n")).toEqual([
      { id: "1", type: "message", data: "a\nb" },
      { id: "1", type: "message", data: "c" },
    ]);
  });

  it("ignores comments, unknown fields and blocks without data", () => {
    expect(parse(": heartbeat\n\nretry: 1000\n\nevent: x\n\ndata: y\n\n")).toEqual([
      { id: "", type: "message", data: "y" },
    ]);
  });

  it("accepts CR, LF and CRLF as line ends", () => {
    expect(parse("data: a\r\n\r\ndata: b\r\rdata: c\n\n").map((event) => event.data)).toEqual(["a", "b", "c"]);
  });

  it("delivers only complete events", () => {
    expect(parse("data: a\n")).toEqual([]);
  });

  it("reads the same events however the bytes are split", () => {
    const bytes = new TextEncoder().encode("id: 1\r\nevent: é\r\ndata: “x”\r\n\r\n: c\n\ndata: 😀\ndata\n\n");
    const whole = parse(bytes);
    expect(whole).toHaveLength(2);
    assert(
      property(array(nat(bytes.length)), (cuts) => {
        const edges = [0, ...cuts.toSorted((a, b) => a - b), bytes.length];
        expect(parse(...edges.slice(1).map((end, index) => bytes.subarray(edges[index], end)))).toEqual(whole);
      }),
    );
  });

  it("refuses an event with too many lines, but not many events", () => {
    const line = `data: ${"a".repeat(1_000)}\n`;
    expect(() => parse(...Array<string>(2_000).fill(line))).toThrow(/too long/);
    expect(parse(`${line}\n`.repeat(2_000))).toHaveLength(2_000);
  });

  it("refuses a line that is too long", () => {
    expect(() => parse(new Uint8Array(2_000_000).fill(97))).toThrow(/too long/);
  });
});

describe("following a stream", () => {
  it("delivers events, resumes after the last one, and resolves when the server closes the stream", async () => {
    let asked: unknown;
    const url = await serve((request, response) => {
      asked = request.headers["last-event-id"];
      response.end("data: one\n\n");
    });
    const seen: string[] = [];
    await followStream({
      url,
      lastEventId: "41",
      signal: new AbortController().signal,
      onEvent: (event) => seen.push(event.data),
    });
    expect([asked, seen]).toEqual(["41", ["one"]]);
  });

  it("reads a flood no faster than its limit", async () => {
    const url = await serve((_, response) => void response.end(`data: ${"a".repeat(992)}\n\n`.repeat(500)));
    const times: number[] = [];
    const { signal } = new AbortController();
    await followStream({ url, signal, bytesPerMs: 1_000, onEvent: () => times.push(performance.now()) });
    expect(Math.max(...times) - Math.min(...times)).toBeGreaterThan(200);
  });

  it("resolves if the connection is refused, the answer is an error, the stream is idle, or the signal aborts", async () => {
    const url = await serve((request, response) => {
      if (request.url === "/error") response.writeHead(503).end();
      else response.writeHead(200).write("\n");
    });
    const over = new AbortController();
    const options = { signal: over.signal, onEvent: () => {} };
    await followStream({ ...options, url: "http://127.0.0.1:1/" });
    await followStream({ ...options, url: `${url}/error` });
    await followStream({ ...options, url, idleMs: 20 });
    await followStream({ ...options, url, onOpen: () => over.abort() });
  });
});

it("does not reject an https URL without credentials, which a controller has after it lost the key", async () => {
  const { signal } = new AbortController();
  await expect(
    followStream({ url: "https://127.0.0.1:1/", keys: null, signal, onEvent() {} }),
  ).resolves.toBeUndefined();
});
