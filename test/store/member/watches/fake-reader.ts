import {
  type ChangeBatch,
  isBefore,
  type Watch,
  type WatchReader,
  type WatchRequest,
} from "../../../../src/store/watch-types.ts";
import type { SynodError } from "../../../../src/base/errors/synod-error.ts";
import type { WatchHub } from "../../../../src/store/member/watches/watch-hub.ts";
import { includesKey } from "../../../../src/store/key-range.ts";
import type { Change } from "../../../../src/store/records.ts";
import type { FakeHistory } from "./fake-history.ts";

/** Compares every batch with what a watch should get by then. */
export class FakeReader implements WatchReader {
  readonly batches: ChangeBatch[] = [];
  readonly watch: Watch;
  isSlow = false;
  end: SynodError | null = null;
  #received = 0;
  readonly #request: WatchRequest;
  readonly #history: FakeHistory;

  constructor(hub: WatchHub, history: FakeHistory, request: WatchRequest) {
    this.#request = request;
    this.#history = history;
    this.watch = hub.watch(request, this);
  }

  get next(): ChangeBatch["next"] {
    return this.batches.at(-1)?.next ?? this.watch.from;
  }

  get received(): Change[] {
    return this.batches.flatMap(({ changes }) => changes);
  }

  take(batch: ChangeBatch): boolean {
    if (this.end !== null) throw new Error("a watch got a batch after its end");
    if (this.isSlow) return false;
    if (isBefore(batch.next, this.next)) throw new Error("a watch went back");
    this.batches.push(batch);
    const expected = this.#expected(batch.next);
    this.#received += batch.changes.length;
    if (this.#received !== expected.length) throw new Error(`${this.#received} changes, not ${expected.length}`);
    for (const [index, change] of batch.changes.toReversed().entries()) {
      if (change !== expected[expected.length - 1 - index]) throw new Error("a watch got another change");
    }
    return true;
  }

  ended(error: SynodError): void {
    if (this.end !== null) throw new Error("a watch ended twice");
    this.end = error;
  }

  /** The changes of this watch before a position, found in the simplest way. */
  #expected(next: ChangeBatch["next"]): Change[] {
    const { from } = this.watch;
    const { only } = this.#request;
    let revision = 0;
    let skip = 0;
    return this.#history.all.filter((change) => {
      skip = change.revision === revision ? skip + 1 : 0;
      revision = change.revision;
      const position = { revision, skip };
      if (isBefore(position, from) || !isBefore(position, next) || !includesKey(this.#request, change.key))
        return false;
      return only === undefined || (only === "puts") === (change.record !== null);
    });
  }
}
