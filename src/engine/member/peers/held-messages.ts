import { assert } from "../../../base/codec/assert.ts";
import type { OutgoingMessage } from "../../../paxos/messages.ts";

/**
 * Holds back messages that depend on a WAL record until that record is durable (rule 5, durable first). Keeps their
 * order.
 */
export class HeldMessages {
  #queue: OutgoingMessage[] = [];
  #durable = 0;

  get size(): number {
    return this.#queue.length;
  }

  mustWait(message: OutgoingMessage): boolean {
    return message.afterRecord > this.#durable;
  }

  add(message: OutgoingMessage): void {
    const last = this.#queue.at(-1);
    assert(last === undefined || last.afterRecord <= message.afterRecord, "messages wait for records in rising order");
    this.#queue.push(message);
  }

  /** Releases the messages that waited for records up to `record`, which are now durable. */
  release(record: number): readonly OutgoingMessage[] {
    assert(record >= this.#durable, "the number of durable records never decreases");
    this.#durable = record;
    let done = 0;
    while (done < this.#queue.length && (this.#queue[done] as OutgoingMessage).afterRecord <= record) done += 1;
    return this.#queue.splice(0, done);
  }
}
