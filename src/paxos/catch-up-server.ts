import { assert } from "../base/codec/assert.ts";
import type { Acceptor } from "./acceptor.ts";
import type { Context } from "./context.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { CatchUp, ValueBytes } from "./messages.ts";
import { SendWindow } from "./send-window.ts";

/** The chosen entries on their way to one peer. */
interface Stream {
  readonly window: SendWindow;
  /** The first slot that the peer lacked at its latest request. */
  from: Slot;
  /** The next slot to send. */
  next: Slot;
  /** The last slot to send, once it is chosen. */
  through: number;
}

/**
 * Streams chosen entries to peers that lack them, from memory or from the disk. It stops when `maxInflightBytes` are on
 * their way to a peer, and each request acknowledges what has arrived. Entries are sent again only if the peer reports
 * a gap.
 */
export class CatchUpServer {
  readonly #context: Context;
  readonly #acceptor: Acceptor;
  readonly #streams = new Map<MemberId, Stream>();

  constructor(context: Context, acceptor: Acceptor) {
    this.#context = context;
    this.#acceptor = acceptor;
  }

  /**
   * Answers a peer's request for chosen entries. A leader passes `through` to leave out the later slots, which it
   * already sends to that peer in accepts.
   */
  answer(peer: MemberId, { fromSlot, gap, through = Infinity }: CatchUp & { readonly through?: number }): void {
    const known = gap ? undefined : this.#streams.get(peer);
    const stream = known ?? { window: new SendWindow(), from: fromSlot, next: fromSlot, through };
    this.#streams.set(peer, stream);
    const acknowledges = fromSlot > stream.from && fromSlot <= stream.next;
    stream.window.acknowledge(fromSlot - 1);
    stream.from = fromSlot;
    stream.next = Math.max(stream.next, fromSlot) as Slot;
    stream.through = through;
    if (this.#pump(peer, stream) || acknowledges) return;
    // With no entries to send, answer with an empty message. It arrives after all earlier messages, so its slot shows
    // the peer whether one of them was lost.
    this.#send(peer, stream, []);
  }

  /** Continues a stream with values from the disk. There are none if a snapshot has replaced them. */
  answerFromDisk(peer: MemberId, { fromSlot }: CatchUp, values: readonly ValueBytes[]): void {
    const stream = this.#streams.get(peer);
    if (stream === undefined) return;
    if (stream.next === fromSlot && values.length === 0) return this.#offerSnapshot(peer, fromSlot);
    if (stream.next === fromSlot)
      for (const part of split(values, this.#context.limits.maxMessageBytes)) this.#send(peer, stream, part);
    this.#pump(peer, stream);
  }

  /** Forgets the stream to `peer`, because a closed link loses its messages. */
  linkChanged(peer: MemberId): void {
    this.#streams.delete(peer);
  }

  /** Sends entries until `maxInflightBytes` are unacknowledged. Returns false if the peer will get no message. */
  #pump(peer: MemberId, stream: Stream): boolean {
    const { log, limits, outbox } = this.#context;
    const through = Math.min(stream.through, log.chosenThrough);
    const first = stream.next;
    assert(stream.from <= first, "a stream sends nothing that the peer already holds");
    while (stream.next <= through && stream.window.bytes < limits.maxInflightBytes) {
      if (stream.next > log.truncatedThrough) {
        const values = log.slice(stream.next, through, limits.maxMessageBytes).map((entry) => entry.value);
        assert(values.length > 0, "every chosen slot above the truncation is in memory");
        this.#send(peer, stream, values);
        continue;
      }
      const request = { type: "catchUp", fromSlot: stream.next, gap: false } as const;
      const throughSlot = Math.min(through, log.truncatedThrough) as Slot;
      // Read enough for several messages, because disk reads run one at a time and each takes several event loop turns.
      const maxBytes = Math.ceil(limits.maxInflightBytes / 2);
      if (log.isOnlyOnDisk(stream.next)) outbox.readLog({ peer, request, throughSlot, maxBytes });
      // The requested entries are deleted, so tell the peer to fetch a snapshot. Any snapshot that covers the deleted
      // slots will do, because the peer may already be installing one that is older than our newest.
      else this.#offerSnapshot(peer, log.deletedThrough);
      return true;
    }
    return stream.next > first;
  }

  #offerSnapshot(peer: MemberId, snapshotSlot: Slot): void {
    this.#context.outbox.send(peer, { type: "needsSnapshot", snapshotSlot });
  }

  #send(peer: MemberId, stream: Stream, values: readonly ValueBytes[]): void {
    const { log, outbox } = this.#context;
    const { promised } = this.#acceptor;
    const fromSlot = stream.next;
    outbox.send(peer, { type: "chosenEntries", promised, fromSlot, values, chosenThrough: log.chosenThrough });
    if (values.length === 0) return;
    stream.next = (fromSlot + values.length) as Slot;
    assert(stream.next <= log.chosenThrough + 1, "only chosen entries are sent as chosen");
    const bytes = values.reduce((sum, value) => sum + value.length, 0);
    stream.window.add((stream.next - 1) as Slot, bytes);
  }
}

/** Groups values in order, so that each group has at most `maxBytes` or only one value. */
function split(values: readonly ValueBytes[], maxBytes: number): ValueBytes[][] {
  const groups: ValueBytes[][] = [];
  let bytes = Infinity;
  for (const value of values) {
    bytes += value.length;
    if (bytes > maxBytes) {
      groups.push([]);
      bytes = value.length;
    }
    groups.at(-1)?.push(value);
  }
  return groups;
}
