import { describe, expect, it } from "vitest";
import { BulkWindow } from "../../../src/engine/transport/bulk-window.ts";

const FRAME_BYTES = 256 * 1024;

interface Link {
  readonly mbits: number;
  readonly roundTripMs: number;
}

/** A sender that always has more to send, over a link whose buffer has no limit. One step is a millisecond. */
class Sender {
  #nowMs = 0;
  #busyUntilMs = 0;
  readonly #window = new BulkWindow({ nowMs: () => this.#nowMs });
  readonly #pongs: { readonly text: string; readonly atMs: number }[] = [];

  /** Returns the share of the time in which the link was busy, and the longest wait of an urgent message. */
  run({ mbits, roundTripMs }: Link, ms: number, sends = true): { used: number; waitMs: number } {
    let [busyMs, waitMs] = [0, 0];
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs; this.#nowMs++) {
      while ((this.#pongs[0]?.atMs ?? Infinity) <= this.#nowMs) this.#window.confirm(this.#pongs.shift()?.text ?? "");
      for (let room = sends ? this.#window.roomBytes : 0; room > 0; room = this.#window.roomBytes) {
        const bytes = Math.min(room, FRAME_BYTES);
        this.#busyUntilMs = Math.max(this.#busyUntilMs, this.#nowMs) + bytes / (mbits * 125);
        const text = this.#window.sent(bytes);
        if (text !== null) this.#pongs.push({ text, atMs: this.#busyUntilMs + roundTripMs });
      }
      busyMs += Math.min(1, Math.max(0, this.#busyUntilMs - this.#nowMs));
      waitMs = Math.max(waitMs, this.#busyUntilMs - this.#nowMs);
    }
    return { used: busyMs / ms, waitMs };
  }
}

const LINKS = [20, 100, 400].flatMap((mbits) => [0, 60, 300].map((roundTripMs) => ({ mbits, roundTripMs })));

describe("the window for bulk data", () => {
  it.each(LINKS)("fills %j, and delays urgent messages by little more than a round trip", (link) => {
    const sender = new Sender();
    const first = sender.run(link, 3_000);
    const later = sender.run(link, 12_000);
    expect(later.used).toBeGreaterThan(0.99);
    expect(Math.max(first.waitMs, later.waitMs)).toBeLessThan(link.roundTripMs + 220);
  });

  it.each(LINKS)("fills %j within ten seconds after a fast link has turned into it", (link) => {
    const sender = new Sender();
    sender.run({ mbits: 400, roundTripMs: 0 }, 1_000);
    sender.run(link, 10_000);
    const later = sender.run(link, 5_000);
    expect(later.used).toBeGreaterThan(0.99);
    expect(later.waitMs).toBeLessThan(link.roundTripMs + 220);
  });

  it("does not trust an old measurement after a pause", () => {
    const sender = new Sender();
    sender.run({ mbits: 1_000, roundTripMs: 0 }, 1_000);
    sender.run({ mbits: 1_000, roundTripMs: 0 }, 1_500, false);
    expect(sender.run({ mbits: 20, roundTripMs: 0 }, 3_000).waitMs).toBeLessThan(220);
  });

  it("is not moved by a pong that it did not ask for", () => {
    const window = new BulkWindow({ nowMs: () => 0 });
    window.sent(FRAME_BYTES);
    expect([window.confirm("@1"), window.roomBytes]).toEqual([false, 0]);
  });
});
