import type { LogPage } from "../../api/archiving.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Slot } from "../../paxos/ids.ts";
import { holdsCommands } from "../../paxos/value.ts";
import type { StoreMember } from "../../store/member/store-member.ts";
import type { Position } from "../../store/position.ts";

/** An archiver can be this many slots behind. Their positions take 3 MiB. */
const SLOTS = 256 * 1024;
/** A page ends once it has reached one of these sizes (rule 26, bounded work). */
const PAGE = { bytes: 3 * 1024 * 1024, entries: 8_192 };
const STEP = { bytes: 1024 * 1024, entries: 1_024 };
/** The ledger counts a page only once it is complete, so few may be in the making. */
const MAX_READS = 2;

type Read = Pick<LogPage, "outcome" | "to" | "entries">;

/** Reads the applied end of a member's log. It remembers the state's position after each recent slot. */
export class LogTail {
  readonly #member: StoreMember;
  readonly #revisions = new Float64Array(SLOTS);
  readonly #checksums = new Uint32Array(SLOTS);
  /** The state that this member has loaded. No slot after its position had commands, up to `applied`. */
  #loaded: { readonly position: Position; readonly applied: number };
  /** The last slot with commands that is wholly applied. */
  #last: number;
  #reads = 0;

  constructor(member: StoreMember) {
    const loaded = () => {
      const { slot, revision, checksum } = member.state;
      return { position: { slot, revision, checksum }, applied: member.appliedSlot };
    };
    this.#member = member;
    this.#loaded = loaded();
    this.#last = member.state.slot;
    member.listen({
      applied: () => {
        const { state, appliedSlot } = member;
        this.#revisions[appliedSlot % SLOTS] = state.revision;
        this.#checksums[appliedSlot % SLOTS] = state.checksum;
        this.#last = state.slot;
      },
      replaced: () => {
        this.#loaded = loaded();
        this.#last = member.state.slot;
      },
    });
  }

  /** Call this after a linearizable read. Otherwise a member that lags would report a fork, or nothing new. */
  async read(after: Position | null): Promise<Read> {
    const known = after && this.#positionAt(after.slot);
    if (after === null) return this.#without("gap");
    if (after.slot > this.#last || after.revision > this.#member.state.revision) return this.#without("forked");
    if (known === null) return this.#without("gap");
    if (known.checksum !== after.checksum || known.revision !== after.revision) return this.#without("forked");
    if (this.#reads >= MAX_READS) throw new SynodError("SYNOD_ERR_BUSY", "This member reads its log for others.");
    this.#reads += 1;
    return this.#page(after.slot, this.#last).finally(() => (this.#reads -= 1));
  }

  async #page(after: number, through: number): Promise<Read> {
    const entries: LogPage["entries"][number][] = [];
    let slot = Math.max(after, this.#loaded.applied);
    for (let bytes = 0; slot < through && bytes < PAGE.bytes && entries.length < PAGE.entries;) {
      const last = Math.min(through, slot + STEP.entries) as Slot;
      const values = await this.#member.readLog((slot + 1) as Slot, last, STEP.bytes);
      if (values.length === 0) return this.#without("gap");
      for (const value of values) {
        slot += 1;
        bytes += value.length;
        if (holdsCommands(value)) entries.push({ slot, value });
      }
    }
    const to = this.#positionAt(entries.at(-1)?.slot ?? after);
    return to === null ? this.#without("gap") : { outcome: slot < through ? "partial" : "complete", to, entries };
  }

  #without(outcome: "gap" | "forked"): Read {
    const to = this.#positionAt(this.#last);
    if (to === null) throw new SynodError("SYNOD_ERR_STARTING");
    return { outcome, to, entries: [] };
  }

  #positionAt(slot: number): Position | null {
    const { position, applied } = this.#loaded;
    if (slot === position.slot) return position;
    if (slot <= Math.max(applied, this.#member.appliedSlot - SLOTS)) return null;
    return {
      slot,
      revision: this.#revisions[slot % SLOTS] as number,
      checksum: this.#checksums[slot % SLOTS] as number,
    };
  }
}
