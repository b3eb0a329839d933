import { WAITS } from "../../engine/member/request-timeouts.ts";
import { type Ballot, compareBallots, maxBallot, ZERO_BALLOT } from "../../paxos/ballot.ts";
import type { Configuration } from "../../paxos/configuration.ts";
import type { Slot } from "../../paxos/ids.ts";
import type { ConfigurationChange } from "../../paxos/configuration-change.ts";
import type { ConfigurationInForce } from "../scenario/decisions.ts";
import type { Limits, PaxosEvent } from "../../paxos/interface.ts";
import type { Message } from "../../paxos/messages.ts";
import type { WalRecord, RecoveredState, SnapshotHandle } from "../../paxos/records.ts";
import { Checker, Violation } from "../scenario/checker.ts";
import { describeEvent } from "../scenario/describe.ts";
import { Disk } from "../scenario/disk.ts";
import { memberIdOf, memberNumber } from "../scenario/names.ts";
import { UnchosenBound } from "./unchosen-bound.ts";
import { OutOfBounds, StatesDiffer } from "./violations.ts";
import { SynodError } from "../../base/errors/synod-error.ts";

/** The calls by which a computer reports what its member does. */
export type ComputerChecker = Pick<
  SafetyChecker,
  | "recovered"
  | "recorded"
  | "leaderRests"
  | "durable"
  | "snapshot"
  | "leaves"
  | "sent"
  | "state"
  | "event"
  | "warning"
  | "countEffect"
  | "logMayRunAhead"
>;

/** The checker's record of one computer. */
interface ComputerRecord {
  /** The contents that the computer's disk must have by now. */
  disk: Disk;
  recorded: number;
  readonly unchosen: UnchosenBound;
}

/**
 * Observes all members and checks the guarantees of Paxos: one value per slot, promises that never decrease, nothing
 * sent before it is durable, one leader per ballot, the same state at the same slot. Also writes the trace of the run.
 */
export class SafetyChecker {
  readonly #checker: Checker;
  readonly #computers = new Map<number, ComputerRecord>();
  #highestWon = ZERO_BALLOT;
  #acceptBytes = 0;
  /** The most by which any leader's `logAhead` wait exceeded its minimum. `silentMs` subtracts it from each outage. */
  #extraAheadMs = 0;
  /** Ballots whose leaders started to serve. */
  readonly #served: Ballot[] = [];
  /** The highest slot applied by any member, with one entry for each time it increased or an outage ended. */
  readonly #applied: { readonly slot: number; readonly atMs: number; servedUntilMs: number }[] = [];
  readonly #checksums = new Map<number, { readonly checksum: number; readonly computer: number }>();
  readonly #limits: Pick<Limits, "maxMessageBytes" | "maxUnchosenBytes">;
  readonly #log: (line: string) => void;
  readonly #silentMs: number;
  readonly #reached = {
    event: new Map<string, number>(),
    message: new Map<string, number>(),
    record: new Map<string, number>(),
    effect: new Map<string, number>(),
  };

  constructor(
    configuration: Configuration,
    limits: Pick<Limits, "maxMessageBytes" | "maxUnchosenBytes">,
    log: (line: string) => void,
    { silentMs = Infinity, inheritedSlots = 0 } = {},
  ) {
    this.#silentMs = silentMs;
    this.#checker = new Checker(configuration, inheritedSlots);
    this.#limits = limits;
    this.#log = log;
  }

  /** How often each event, message, record and effect occurred, named like "message promise". */
  get reached(): Map<string, number> {
    return new Map(
      Object.entries(this.#reached).flatMap(([kind, counts]) =>
        [...counts].map(([name, count]): [string, number] => [`${kind} ${name}`, count]),
      ),
    );
  }

  /** The size of the values in all accepts that were sent. */
  get acceptBytes(): number {
    return this.#acceptBytes;
  }

  /** The highest ballot that was won. */
  get highestWon(): Ballot {
    return this.#highestWon;
  }

  /**
   * The computer numbers of the leaders that began to serve with a ballot above `ballot`. Winning alone does not count:
   * two concurrent candidates can both win, and the first yields before it serves.
   */
  servedAbove(ballot: Ballot): number[] {
    return this.#served
      .filter((served) => compareBallots(served, ballot) > 0)
      .map(({ memberId }) => memberNumber(memberId));
  }

  /** The newest configuration in force. */
  get configuration(): Configuration {
    return (this.#checker.configurations.at(-1) as ConfigurationInForce).configuration;
  }

  /** The newest configuration change is done, and no other can still come into force. */
  get membershipSettled(): boolean {
    const { configurations, doneSlot } = this.#checker;
    return configurations.at(-1)?.slot === doneSlot && this.#checker.undecidedConfigurations().length === 0;
  }

  /** Called when a member reports a change as done. */
  changed(change: ConfigurationChange, slot: Slot): void {
    this.#count("effect", `change:${change.type}`);
    this.#checker.changed(change, slot, (member) => this.#diskOf(member));
  }

  /** Counts an effect of a fault, such as a refused membership change. */
  countEffect(what: string): void {
    this.#count("effect", what);
  }

  /**
   * Called when a process starts from its disk, whose contents the storage has synced again (rule 5b, sync what was
   * read).
   */
  recovered(computer: number, recovered: RecoveredState): void {
    this.#checker.recovered(computer, recovered);
    this.#checkKept(computer, recovered);
    const disk = new Disk();
    const records: WalRecord[] = [
      { type: "promised", ballot: maxBallot(recovered.promised, recovered.snapshot?.promised ?? ZERO_BALLOT) },
    ];
    if (recovered.ownRound > 0)
      records.push({ type: "campaign", ballot: { round: recovered.ownRound, memberId: memberIdOf(computer) } });
    if (recovered.snapshot !== null) disk.writeSnapshot({ handle: recovered.snapshot, commands: [] });
    for (const { slot, ballot, value, learned } of recovered.entries) {
      records.push(learned ? { type: "learned", slot, value } : { type: "accepted", slot, ballot, value });
    }
    records.push({ type: "chosen", through: recovered.chosenThrough });
    disk.append(records, 1);
    for (const record of disk.sync()) this.#checker.durable(computer, record);
    disk.crash();
    this.#computers.set(computer, {
      disk,
      recorded: 0,
      unchosen: new UnchosenBound(computer, this.#limits.maxUnchosenBytes),
    });
    this.#log(
      `${computer} starts: promised round ${recovered.promised.round}, log up to slot ${recovered.entries.at(-1)?.slot ?? recovered.snapshot?.slot ?? 0}`,
    );
  }

  /**
   * Every slot that was durable above the snapshot must still be there: at the same or a higher ballot, or as chosen. A
   * slot known as chosen may have been accepted again since, and that record may be on disk although its sync was never
   * reported (rule 5b, sync what was read; rule 14, corrupt disk).
   */
  #checkKept(computer: number, { snapshot, entries }: RecoveredState): void {
    const held = new Map(entries.map((entry) => [entry.slot as number, entry]));
    for (const [slot, before] of this.#computers.get(computer)?.disk.entries ?? []) {
      const now = held.get(slot);
      if (slot <= (snapshot?.slot ?? 0)) continue;
      const kept =
        now !== undefined && (now.learned || before.learned || compareBallots(now.ballot, before.ballot) >= 0);
      if (!kept) throw new Violation(`member ${computer} lost slot ${slot}, which was durable`);
    }
  }

  recorded(computer: number, records: readonly WalRecord[]): void {
    const computerRecord = this.#of(computer);
    for (const record of records) {
      this.#count("record", record.type);
      this.#checker.recorded(computer, record);
      if (record.type === "accepted" && record.ballot.memberId === memberIdOf(computer)) {
        computerRecord.unchosen.proposed(record.slot, record.ballot, record.value, this.#checker.decidedThrough);
      }
    }
    computerRecord.disk.append(records, computerRecord.recorded + 1);
    computerRecord.recorded += records.length;
  }

  durable(computer: number, through: number): void {
    const { disk } = this.#of(computer);
    for (const record of disk.sync(through - disk.durable)) this.#checker.durable(computer, record);
  }

  snapshot(computer: number, handle: SnapshotHandle): void {
    this.#of(computer).disk.writeSnapshot({ handle, commands: [] });
    this.#count("effect", "snapshot");
  }

  /** Counts a sent message that is not part of the Paxos protocol. */
  sent(type: string): void {
    this.#count("message", type);
  }

  leaves(computer: number, message: Message): void {
    this.#count("message", message.type);
    this.#checkSize(computer, message);
    if (message.type === "accept") for (const { length } of message.values) this.#acceptBytes += length;
    this.#checker.leaves(computer, message, this.#of(computer).disk);
  }

  /** A message holds values up to its size limit, or a single larger value (rule 26, bounded work). */
  #checkSize(computer: number, message: Message): void {
    const values =
      message.type === "promise"
        ? message.entries.map(({ value }) => value)
        : message.type === "accept" || message.type === "chosenEntries"
          ? message.values
          : [];
    if (values.length < 2) return;
    const bytes = values.reduce((sum, value) => sum + value.length, 0);
    if (bytes > this.#limits.maxMessageBytes)
      throw new OutOfBounds(
        `member ${computer} sent ${message.type} with ${values.length} values of ${bytes} bytes in total`,
      );
  }

  event(computer: number, boot: number, event: PaxosEvent): void {
    this.#count("event", event.type);
    const line = describeEvent(computer, event);
    if (line !== null) this.#log(`${computer} ${line}`);
    if (event.type === "leaderReady") this.#served.push(event.ballot);
    if (event.type === "electionWon") {
      this.#highestWon = maxBallot(this.#highestWon, event.ballot);
      this.#checker.won(computer, boot, event.ballot);
    }
    if (event.type === "configurationDone") this.#checker.done(computer, event.slot, (member) => this.#diskOf(member));
  }

  #diskOf(computer: number): Disk {
    return this.#computers.get(computer)?.disk ?? new Disk();
  }

  warning(computer: number, message: string, error: unknown): void {
    this.#count("effect", "warning");
    this.#log(`${computer} warns: ${message} (${String(error)})`);
    if (error instanceof SynodError && error.code === "SYNOD_ERR_FORKED")
      throw new Violation(`member ${computer} finds a fork: ${message}`);
  }

  /** All slots up to here are decided. */
  get through(): number {
    return this.#checker.decidedThrough;
  }

  decided(slot: number): Uint8Array | undefined {
    return this.#checker.decided(slot);
  }

  /** When a member first applied this slot, in simulated milliseconds. Infinity if none did. */
  appliedAtMs(slot: number): number {
    return this.#applied.find((each) => each.slot >= slot)?.atMs ?? Infinity;
  }

  /**
   * A lower bound on how long there was no serving leader between two times, in simulated milliseconds.
   */
  silentMs(fromMs: number, toMs: number): number {
    let silentMs = 0;
    this.#applied.forEach(({ servedUntilMs: atMs }, index) => {
      const nextMs = this.#applied[index + 1]?.atMs ?? Infinity;
      silentMs += Math.max(0, Math.min(nextMs, toMs) - Math.max(atMs, fromMs) - this.#silentMs - this.#extraAheadMs);
    });
    return silentMs;
  }

  /** Notes that a leader is idle, with its whole log applied. So this time without entries is not an outage. */
  leaderRests(slot: Slot, atMs: number): void {
    const last = this.#applied.at(-1);
    if (last?.slot !== slot) return;
    if (atMs - last.servedUntilMs < this.#silentMs) last.servedUntilMs = atMs;
    else this.#applied.push({ slot, atMs, servedUntilMs: atMs });
  }

  /**
   * Notes that a leader may advance log time, the clock by which leases expire, `ms` beyond what its quorum has
   * confirmed. So leases may age by that much during an outage.
   */
  logMayRunAhead(ms: number): void {
    this.#extraAheadMs = Math.max(this.#extraAheadMs, ms - WAITS.logAhead.leastMs);
  }

  /** Members that applied the same slots must have the same state. */
  state(computer: number, slot: Slot, checksum: number, atMs: number): void {
    if (slot > (this.#applied.at(-1)?.slot ?? 0)) this.#applied.push({ slot, atMs, servedUntilMs: atMs });
    const known = this.#checksums.get(slot);
    if (known === undefined) this.#checksums.set(slot, { checksum, computer });
    else if (known.checksum !== checksum)
      throw new StatesDiffer(`members ${known.computer} and ${computer} have different states at slot ${slot}`);
  }

  #count(kind: "event" | "message" | "record" | "effect", name: string): void {
    const counts = this.#reached[kind];
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }

  #of(computer: number): ComputerRecord {
    const computerRecord = this.#computers.get(computer);
    if (computerRecord === undefined) throw new Error(`computer ${computer} was never started`);
    return computerRecord;
  }
}
