import { describe, expect, test } from "vitest";
import type { Watch, WatchRequest } from "../../../../src/store/watch-types.ts";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import { WatchHub } from "../../../../src/store/member/watches/watch-hub.ts";
import { FakeHistory } from "./fake-history.ts";

const WATCHES = 4_000;
/** Each call of a reader takes this long on the crowd's clock, so a budget of 3 ms covers 300 of them. */
const READER_MS = 0.01;

/** Many watches on one hub. It counts work instead of time: looks at keys and positions, and calls of readers. */
class Crowd {
  readonly history = new FakeHistory();
  readonly hub: WatchHub;
  readonly watches: Watch[] = [];
  looks = 0;
  batches = 0;
  changes = 0;
  ends = 0;
  /** The most calls of readers in one turn. */
  longestTurn = 0;
  nowMs = 0;
  readonly #tasks: (() => void)[] = [];

  constructor() {
    let seed = 1;
    this.hub = new WatchHub({
      nowMs: () => this.nowMs + (this.batches + this.ends) * READER_MS,
      random: () => (seed = (seed * 16_807) % 2_147_483_647) / 2_147_483_647,
      defer: (task) => void this.#tasks.push(task),
      source: () => this.history,
      ended: () => {},
    });
  }

  /** All ranges start at "a" and contain "b". */
  open(request: (index: number) => { readonly end: string; readonly from?: number }): void {
    for (let index = 0; index < WATCHES; index++) {
      const { end, from } = request(index);
      const watch: WatchRequest = {
        start: this.#counting(Buffer.from("a"), "length"),
        end: Buffer.from(end),
        from: from === undefined ? null : this.#counting({ revision: from, skip: 0 }, "revision"),
      };
      const take = ({ changes }: { readonly changes: readonly unknown[] }): boolean => {
        this.batches += 1;
        this.changes += changes.length;
        return true;
      };
      this.watches.push(this.hub.watch(watch, { take, ended: () => void (this.ends += 1) }));
    }
    this.settle();
  }

  settle(first: () => void = () => {}): void {
    for (let task: (() => void) | undefined = first; task !== undefined; task = this.#tasks.shift()) {
      const before = this.batches + this.ends;
      task();
      this.longestTurn = Math.max(this.longestTurn, this.batches + this.ends - before);
    }
  }

  write(key: string): void {
    this.history.write([key]);
    this.settle(() => this.hub.changed());
  }

  #counting<T extends object>(object: T, field: keyof T): T {
    const value = object[field];
    const get = (): unknown => {
      this.looks += 1;
      return value;
    };
    return Object.defineProperty(object, field, { get });
  }
}

const SHAPES = { "one range": () => "c", "ranges with the same start": (index: number) => `c${index}` };

describe.each(Object.entries(SHAPES))("many watches of %s", (_, endOf) => {
  const expectBounded = (crowd: Crowd): void => {
    expect(crowd.looks / WATCHES).toBeLessThan(400);
    expect(crowd.longestTurn).toBeLessThan(500);
  };

  test("open and close in linear time", () => {
    const crowd = new Crowd();
    crowd.open((index) => ({ end: endOf(index) }));
    for (const watch of crowd.watches) watch.close();
    expect(crowd.hub.size).toBe(0);
    expectBounded(crowd);
  });

  test("get one change, and then progress, over several turns", () => {
    const crowd = new Crowd();
    crowd.open((index) => ({ end: endOf(index) }));
    crowd.write("b");
    expect(crowd.changes).toBe(WATCHES);
    crowd.write("z");
    crowd.settle(() => crowd.hub.tick());
    expect(crowd.batches).toBe(2 * WATCHES);
    expectBounded(crowd);
  });

  test("end over several turns, and get nothing meanwhile", () => {
    const crowd = new Crowd();
    crowd.open((index) => ({ end: endOf(index) }));
    crowd.hub.endAll(new SynodError("SYNOD_ERR_NO_LEADER"));
    expect(crowd.ends).toBeLessThan(500);
    crowd.watches.at(-1)?.close();
    crowd.write("b");
    expect([crowd.ends, crowd.changes]).toEqual([WATCHES - 1, 0]);
    expectBounded(crowd);
  });

  test("learn over several turns that their history is gone", () => {
    const crowd = new Crowd();
    crowd.open((index) => ({ end: endOf(index) }));
    for (const key of ["b", "b"]) crowd.history.write([key]);
    crowd.history.compact(crowd.history.revision);
    crowd.settle(() => crowd.hub.changed());
    expect(crowd.ends).toBe(WATCHES);
    expectBounded(crowd);
  });

  test.each(["rising", "falling"])("catch up from %s revisions in linear time", (order) => {
    const crowd = new Crowd();
    for (let count = 0; count < WATCHES; count++) crowd.history.write(["z"]);
    crowd.write("b");
    crowd.open((index) => ({ end: endOf(index), from: 2 + (order === "rising" ? index : WATCHES - index) }));
    expect(crowd.changes).toBe(WATCHES);
    expectBounded(crowd);
  });

  test("wait for different future revisions in linear time", () => {
    const crowd = new Crowd();
    crowd.open((index) => ({ end: endOf(index), from: 2 + index }));
    for (let count = 0; count < WATCHES; count++) crowd.history.write(["z"]);
    crowd.write("b");
    expect(crowd.changes).toBe(WATCHES);
    expectBounded(crowd);
  });
});
