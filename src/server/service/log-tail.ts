import type { LogEntry, LogPage } from "../../api/archiving.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Slot } from "../../paxos/ids.ts";
import { holdsCommands } from "../../paxos/value.ts";
import type { StoreMember } from "../../store/member/store-member.ts";
import type { Position } from "../../store/position.ts";

/** The size limits of one page of the log that is served to an archiver (rule 26, bounded work). */
const PAGE = { bytes: 3 * 1024 * 1024, entries: 8_192 };
const STEP = { bytes: 1024 * 1024, entries: 1_024 };
/** How many pages may be read at once. It is small, because a page's memory is charged only once it is complete. */
const MAX_READS = 2;

type Read = Pick<LogPage, "outcome" | "to" | "entries">;

/** Reads the applied end of a member's log. */
export class LogTail {
  readonly #member: StoreMember;
  #reads = 0;

  constructor(member: StoreMember) {
    this.#member = member;
  }

  /**
   * Reads a page of applied log entries for an archiver. Call it after a linearizable read, because a lagging member
   * would otherwise report a fork, or nothing new.
   */
  async read(after: Position | null): Promise<Read> {
    const { state } = this.#member;
    const { positions } = this.#member.applier;
    const known = after && positions.at(after.slot);
    if (after === null) return this.#without("gap");
    if (after.slot > positions.lastCommandSlot || after.revision > state.revision) return this.#without("forked");
    if (known === null) return this.#without("gap");
    if (known.checksum !== after.checksum || known.revision !== after.revision) return this.#without("forked");
    if (this.#reads >= MAX_READS)
      throw new SynodError(
        "SYNOD_ERR_BUSY",
        `This member already serves ${MAX_READS} reads of its log. Try again, or ask another member.`,
      );
    this.#reads += 1;
    return this.#page(after.slot, positions.lastCommandSlot).finally(() => (this.#reads -= 1));
  }

  async #page(after: number, through: number): Promise<Read> {
    const entries: LogEntry[] = [];
    let slot = Math.max(after, this.#member.applier.positions.loadedSlot);
    for (let bytes = 0; slot < through && bytes < PAGE.bytes && entries.length < PAGE.entries;) {
      const last = Math.min(through, slot + STEP.entries) as Slot;
      const values = await this.#member.readLog((slot + 1) as Slot, last, STEP.bytes);
      if (values.length === 0) return this.#without("gap");
      for (const value of values) {
        slot += 1;
        bytes += value.length;
        if (!holdsCommands(value)) continue;
        const position = this.#member.applier.positions.at(slot);
        if (position === null) return this.#without("gap");
        entries.push({ ...position, value });
      }
    }
    const to = this.#member.applier.positions.at(entries.at(-1)?.slot ?? after);
    return to === null ? this.#without("gap") : { outcome: slot < through ? "partial" : "complete", to, entries };
  }

  #without(outcome: "gap" | "forked"): Read {
    const { positions } = this.#member.applier;
    const to = positions.at(positions.lastCommandSlot);
    if (to === null) throw new SynodError("SYNOD_ERR_STARTING");
    return { outcome, to, entries: [] };
  }
}
