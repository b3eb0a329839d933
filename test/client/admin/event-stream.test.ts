import { describe, expect, it } from "vitest";
import { followStream, type StreamEvent } from "../../../src/client/admin/event-stream.ts";
import { serve } from "../../support/serve.ts";

/** The events of a stream that the server never ends. Resolves only if the reader closes it, or after an event `end`. */
async function eventsOf(first: string | Uint8Array, afterFirstEvent?: Uint8Array): Promise<StreamEvent[]> {
  const events: StreamEvent[] = [];
  const [over, received] = [new AbortController(), Promise.withResolvers<void>()];
  const url = await serve((_, response) => {
    response.write(first);
    void received.promise.then(() => response.write(afterFirstEvent ?? ""));
  });
  const onEvent = (event: StreamEvent): void => {
    received.resolve();
    if (event.type === "end") over.abort();
    else events.push(event);
  };
  await followStream({ url, signal: over.signal, onEvent });
  return events;
}

describe("the events of a stream", () => {
  const END = "event: end\ndata:\n\n";
  const LINE = `data: ${"a".repeat(1_000)}\n`;

  it("have an id, a type and data, and unknown fields are ignored", async () => {
    expect(await eventsOf(`id: 7\nevent: electionWon\ndata: {}\n\ncolor: red\ndata: a\n\n${END}`)).toEqual([
      { id: "7", type: "electionWon", data: "{}" },
      { id: "", type: "message", data: "a" },
    ]);
  });

  it("keep a character whose bytes arrive apart", async () => {
    const bytes = Buffer.from(`data: a\n\ndata: é\n\n${END}`);
    const cut = bytes.indexOf("é") + 1;
    const events = await eventsOf(bytes.subarray(0, cut), bytes.subarray(cut));
    expect(events.map(({ data }) => data)).toEqual(["a", "é"]);
  });

  it("can be many", async () => {
    expect(await eventsOf(`${LINE}\n`.repeat(2_000) + END)).toHaveLength(2_000);
  });

  it.each([
    ["too many lines", LINE.repeat(2_000)],
    ["a line that is too long", `data: ${"a".repeat(2_000_000)}\n`],
  ])("end at an event with %s", async (_, lines) => {
    expect(await eventsOf(`${lines}\n${END}`)).toEqual([]);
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
