import { type Ballot, ballotsEqual, ZERO_BALLOT } from "../../paxos/ballot.ts";
import type { ValueBytes } from "../../paxos/messages.ts";
import { decodeValue } from "../../paxos/value.ts";
import { OutOfBounds } from "./violations.ts";

interface Proposed {
  readonly slot: number;
  readonly value: ValueBytes;
}

/**
 * Checks the limit on the size of one member's unchosen proposals (rule 26, bounded work). Several proposals must stay
 * below the limit in total; a single one may be larger. Adopted values do not count, because the promises that a new
 * leader receives may already report that much.
 */
export class UnchosenBound {
  readonly #member: number;
  readonly #maxBytes: number;
  #ballot: Ballot = ZERO_BALLOT;
  #proposed: Proposed[] = [];
  #bytes = 0;

  constructor(member: number, maxBytes: number) {
    this.#member = member;
    this.#maxBytes = maxBytes;
  }

  /** The member proposes `value` in `slot` at its own `ballot`. All slots up to `decidedThrough` are decided. */
  proposed(slot: number, ballot: Ballot, value: ValueBytes, decidedThrough: number): void {
    if (!ballotsEqual(ballot, this.#ballot)) {
      this.#ballot = ballot;
      this.#proposed = [];
      this.#bytes = 0;
    }
    this.#proposed.push({ slot, value });
    this.#bytes += value.length;
    this.#forget(decidedThrough);
    // Values are slightly longer than their commands. Decode them only when they might exceed the limit.
    if (this.#proposed.length < 2 || this.#bytes <= this.#maxBytes) return;
    const commands = this.#proposed.map((each) => commandBytes(each.value, ballot)).filter((bytes) => bytes > 0);
    const bytes = commands.reduce((sum, each) => sum + each, 0);
    if (commands.length < 2 || bytes <= this.#maxBytes) return;
    throw new OutOfBounds(`member ${this.#member} has ${bytes} bytes in ${commands.length} unchosen slots`);
  }

  #forget(decidedThrough: number): void {
    const left = this.#proposed.findIndex(({ slot }) => slot > decidedThrough);
    for (const { value } of this.#proposed.splice(0, left === -1 ? this.#proposed.length : left))
      this.#bytes -= value.length;
  }
}

/** Size of the commands that were first proposed at `ballot`. */
function commandBytes(value: ValueBytes, ballot: Ballot): number {
  const decoded = decodeValue(value);
  if (decoded.kind !== "commands" || !ballotsEqual(decoded.origin, ballot)) return 0;
  return decoded.commands.reduce((sum, command) => sum + command.length, 0);
}
