import type { Message, MessageType } from "../../paxos/messages.ts";

/** A message of the protocol, or a snapshot. */
export type Payload = Message | { readonly type: "snapshot" };
export type PayloadType = MessageType | "snapshot";

/** Whether a message is a heartbeat or the reply to one. */
export function isHeartbeat({ type }: Payload): boolean {
  return type === "heartbeat" || type === "heartbeatReply";
}

/** A message in flight. */
export interface Envelope {
  readonly id: number;
  readonly from: number;
  readonly to: number;
  readonly payload: Payload;
}

/** Selects messages in flight. An absent field matches all. */
export interface Selector {
  readonly types?: readonly PayloadType[];
  readonly from?: readonly number[];
  readonly to?: readonly number[];
  /** Only messages that contain this slot. */
  readonly slot?: number;
  /** Only messages that are held back. */
  readonly held?: boolean;
  /** At most this many, oldest first. */
  readonly count?: number;
}

/** More messages in flight than this means that the scenario is stuck in a loop. */
const MAX_IN_FLIGHT = 100_000;

/** The messages in flight and the links. Nothing happens by itself: the caller delivers or drops every message. */
export class Network {
  #inFlight: Envelope[] = [];
  #nextId = 1;
  readonly #cut = new Set<string>();
  readonly #down = new Set<string>();
  #holds: Selector[] = [];

  get inFlight(): readonly Envelope[] {
    return this.#inFlight;
  }

  send(from: number, to: number, payload: Payload): Envelope {
    if (this.#inFlight.length >= MAX_IN_FLIGHT)
      throw new RangeError(`more than ${MAX_IN_FLIGHT} messages are under way`);
    const envelope = { id: this.#nextId, from, to, payload };
    this.#nextId += 1;
    this.#inFlight.push(envelope);
    return envelope;
  }

  /** Takes a message off the network. Returns false if it is no longer there. */
  remove(envelope: Envelope): boolean {
    const index = this.#inFlight.indexOf(envelope);
    if (index < 0) return false;
    this.#inFlight.splice(index, 1);
    return true;
  }

  /** Drops all messages to and from a member, or only those between two members. */
  clear(a: number, b?: number): void {
    this.#inFlight = this.#inFlight.filter(
      ({ from, to }) => !((from === a && (b ?? to) === to) || (to === a && (b ?? from) === from)),
    );
  }

  /**
   * The selected messages, oldest first. Leaves out held ones, unless the selector asks for them or `ignoreHolds` is
   * set.
   */
  select(selector: Selector, { ignoreHolds = false } = {}): Envelope[] {
    const found = this.#inFlight.filter((envelope) => {
      if (!ignoreHolds && this.isHeld(envelope) !== (selector.held ?? false)) return false;
      return matches(envelope, selector);
    });
    return found.slice(0, selector.count ?? found.length);
  }

  /** The oldest message that is not held back. */
  next(): Envelope | undefined {
    return this.#holds.length === 0 ? this.#inFlight[0] : this.#inFlight.find((envelope) => !this.isHeld(envelope));
  }

  isHeld(envelope: Envelope): boolean {
    return this.#holds.some((hold) => matches(envelope, hold));
  }

  /** Holds back matching messages from now on, including those sent later. */
  hold(selector: Selector): void {
    this.#holds.push(selector);
  }

  /** Ends the holds that equal `selector`, or all of them if it is null. */
  release(selector: Selector | null): void {
    const ended = JSON.stringify(selector);
    this.#holds = selector === null ? [] : this.#holds.filter((hold) => JSON.stringify(hold) !== ended);
  }

  /** Whether a message from `from` would reach `to` now. */
  reaches(from: number, to: number): boolean {
    return !this.#cut.has(`${from}>${to}`) && !this.isDown(from, to);
  }

  /** Silently loses all messages from one member to another. */
  cut(from: number, to: number): void {
    this.#cut.add(`${from}>${to}`);
  }

  /** Removes all cuts. Closed links stay closed. */
  heal(): void {
    this.#cut.clear();
  }

  isDown(a: number, b: number): boolean {
    return this.#down.has(pair(a, b));
  }

  setDown(a: number, b: number, down: boolean): void {
    if (down) this.#down.add(pair(a, b));
    else this.#down.delete(pair(a, b));
  }
}

function pair(a: number, b: number): string {
  return `${Math.min(a, b)}-${Math.max(a, b)}`;
}

function matches({ from, to, payload }: Envelope, selector: Selector): boolean {
  if (selector.types !== undefined && !selector.types.includes(payload.type)) return false;
  if (selector.from !== undefined && !selector.from.includes(from)) return false;
  if (selector.to !== undefined && !selector.to.includes(to)) return false;
  return selector.slot === undefined || holdsSlot(payload, selector.slot);
}

function holdsSlot(payload: Payload, slot: number): boolean {
  switch (payload.type) {
    case "accept":
      return payload.firstSlot <= slot && slot < payload.firstSlot + payload.values.length;
    case "accepted":
      return payload.from <= slot && slot <= payload.through;
    case "promise":
      return payload.entries.some((entry) => entry.slot === slot);
    case "chosenEntries":
      return payload.fromSlot <= slot && slot < payload.fromSlot + payload.values.length;
    default:
      return false;
  }
}
