import type { ChangeOutcome } from "../../paxos/interface.ts";
import type { ConfigurationChange } from "../../paxos/configuration-change.ts";
import { type Checker, Violation } from "./checker.ts";
import type { Disk } from "./disk.ts";
import type { SimulatedMember } from "./member.ts";
import type { ChangeView, Note } from "./notes.ts";

interface Asked extends ChangeView {
  readonly boot: number;
}

/** The operators of a scenario: the membership changes they requested, and the responses. */
export class Changes {
  readonly #checker: Checker;
  readonly #diskOf: (member: number) => Disk;
  readonly #note: (note: Note) => void;
  readonly #asked = new Map<number, Asked>();

  constructor(checker: Checker, diskOf: (member: number) => Disk, note: (note: Note) => void) {
    this.#checker = checker;
    this.#diskOf = diskOf;
    this.#note = note;
  }

  get views(): ReadonlyMap<number, ChangeView> {
    return this.#asked;
  }

  begin({ number, boot }: SimulatedMember, change: ConfigurationChange, force: boolean): number {
    const id = this.#asked.size + 1;
    const asked: Asked = { id, member: number, boot, change, force, outcome: "open", slot: null };
    this.#asked.set(id, asked);
    this.#note({ type: "changeBegan", change: asked });
    return id;
  }

  answered({ number, boot }: SimulatedMember, outcome: ChangeOutcome): void {
    const asked = this.#asked.get(outcome.changeId);
    if (asked?.member !== number || asked.boot !== boot)
      throw new Violation(`member ${number} answered change ${outcome.changeId}, which it did not receive`);
    if (asked.outcome !== "open") throw new Violation(`change ${asked.id} was answered twice: ${asked.outcome} first`);
    if (outcome.ok) this.#checker.changed(asked.change, outcome.slot, this.#diskOf);
    this.#end(outcome.ok ? { ...asked, outcome: "done", slot: outcome.slot } : { ...asked, outcome: outcome.failure });
  }

  /** A member crashed. Its pending requests never get a response. */
  crashed({ number }: SimulatedMember): void {
    for (const asked of this.#asked.values())
      if (asked.member === number && asked.outcome === "open") this.#end({ ...asked, outcome: "crashed" });
  }

  #end(asked: Asked): void {
    this.#asked.set(asked.id, asked);
    this.#note({ type: "changeEnded", change: asked });
  }
}
