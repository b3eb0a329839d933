import { type Ballot, ballotsEqual, compareBallots, maxBallot, ZERO_BALLOT } from "../../paxos/ballot.ts";
import { type Configuration, isMember } from "../../paxos/configuration.ts";
import type { ChosenEntry } from "../../paxos/interface.ts";
import type { ConfigurationChange } from "../../paxos/configuration-change.ts";
import type { Accept, Accepted, Message, PromiseReply, ValueBytes } from "../../paxos/messages.ts";
import type { WalRecord, RecoveredState } from "../../paxos/records.ts";
import { bytesEqual } from "../../paxos/replica-log.ts";
import { decodeControlValue } from "../../paxos/value.ts";
import { type ConfigurationInForce, Decisions, isMajority } from "./decisions.ts";
import type { Disk } from "./disk.ts";
import {
  ballotName,
  ballotNumber,
  commandTexts,
  configurationName,
  memberIdOf,
  memberNumber,
  valueDigest,
} from "./names.ts";
import type { ReplicaSnapshot } from "./replica.ts";
import { Violation } from "./violation.ts";

export { Violation } from "./violation.ts";

type AcceptedRecord = Extract<WalRecord, { type: "accepted" }>;

/** A member's commitments to others, across all its boots. It must never go back on them. */
interface Commitment {
  promised: Ballot;
  ownRound: number;
}

/**
 * Checks a whole cluster from outside, with a view of all disks. Compares everything that members send, propose and
 * apply with what the disks of the governing voters have decided. Shares no vote counting with the members.
 */
export class Checker {
  readonly #decisions: Decisions;
  /** Slot → ballot → the only value proposed there. */
  readonly #proposed = new Map<number, Map<number, ValueBytes>>();
  /** Ballot → the highest slot in which it proposed a configuration. */
  readonly #configurationProposed = new Map<number, number>();
  /** Slot → the configurations proposed there. */
  readonly #configurationsIn = new Map<number, Configuration[]>();
  #lastConfigurationIn = 0;
  #doneSlot = 0;
  /** Ballot → the members that promised it. */
  readonly #promisedBy = new Map<number, Set<number>>();
  /**
   * The commands of all decided slots in order. `#commandEnds[n]` is the number of commands up to slot n. Filled on
   * demand.
   */
  readonly #commands: string[] = [];
  readonly #commandEnds: number[] = [0];
  /** Ballot → the member, with its boot, that led at that ballot. */
  readonly #leaders = new Map<string, string>();
  readonly #commitments = new Map<number, Commitment>();
  /** Per member, the highest ballot recorded in its current boot. */
  readonly #recorded = new Map<number, Ballot>();
  /** Per member, the highest slot that it recorded as chosen in its current boot. */
  readonly #knownChosen = new Map<number, number>();
  readonly #failedCommands = new Set<string>();
  /**
   * Per member, the range of acknowledged slots that is already checked, so that only new slots are checked next time.
   */
  readonly #acknowledged = new Map<
    number,
    { readonly ballot: Ballot; readonly from: number; readonly through: number }
  >();

  constructor(configuration: Configuration, inheritedSlots = 0) {
    this.#decisions = new Decisions(configuration, inheritedSlots);
  }

  /** All slots up to here are decided. */
  get decidedThrough(): number {
    return this.#decisions.through;
  }

  decided(slot: number): ValueBytes | undefined {
    return this.#decisions.decided(slot);
  }

  /** All configurations that were ever in force, starting with the bootstrap configuration. */
  get configurations(): readonly ConfigurationInForce[] {
    return this.#decisions.configurations;
  }

  /** Slot of the newest configuration change that a leader reported as done. */
  get doneSlot(): number {
    return this.#doneSlot;
  }

  /** Configurations that were proposed and can still be decided. */
  undecidedConfigurations(): readonly Configuration[] {
    if (this.#lastConfigurationIn <= this.decidedThrough) return [];
    return [...this.#configurationsIn].flatMap(([slot, configurations]) =>
      slot > this.decidedThrough ? configurations : [],
    );
  }

  /** A member appended a record that is not durable yet. Promises never decrease (rule 1, accepting is promising). */
  recorded(member: number, record: WalRecord): void {
    if (record.type === "chosen") this.#knownChosen.set(member, record.through);
    if (record.type === "campaign") this.#checkMayCampaign(member, record.ballot);
    if (record.type !== "promised" && record.type !== "campaign" && record.type !== "accepted") return;
    const highest = this.#recorded.get(member) ?? ZERO_BALLOT;
    if (compareBallots(record.ballot, highest) < 0) {
      throw new Violation(
        `member ${member} recorded ${record.type} ${ballotName(record.ballot)} although it promised ${ballotName(highest)}`,
      );
    }
    this.#recorded.set(member, record.ballot);
    if (record.type === "accepted" && memberNumber(record.ballot.memberId) === member)
      this.#checkProposal(member, record);
  }

  /**
   * A member that knows of its own removal must not campaign (rule 18, leaver still helps). No later entry can add it
   * again under the same member id.
   */
  #checkMayCampaign(member: number, ballot: Ballot): void {
    const known = this.configurations.filter(({ slot }) => slot <= (this.#knownChosen.get(member) ?? 0));
    const belongs = ({ configuration }: ConfigurationInForce): boolean => isMember(configuration, memberIdOf(member));
    if (known.some(belongs) && !belongs(known.at(-1) as ConfigurationInForce)) {
      throw new Violation(`member ${member} campaigns at ${ballotName(ballot)} although it knows that it was removed`);
    }
  }

  /**
   * A leader may propose in a slot only after phase 1 with the voters that govern it, and only once that set of voters
   * is decided. So it proposes nothing above an undecided configuration of its own ballot (rule 16, configuration in
   * the log).
   */
  #checkProposal(member: number, record: AcceptedRecord): void {
    const { slot, ballot, value } = record;
    const number = ballotNumber(ballot);
    const last = this.#configurationProposed.get(number) ?? 0;
    if (slot > last && last > this.decidedThrough) {
      throw new Violation(
        `member ${member} proposed slot ${slot} at ${ballotName(ballot)} above the undecided configuration in slot ${last}`,
      );
    }
    this.#checkPhaseOne(member, record);
    this.#propose(slot, ballot, value);
    const control = decodeControlValue(value);
    if (control?.kind !== "configuration") return;
    this.#configurationProposed.set(number, Math.max(last, slot));
    this.#lastConfigurationIn = Math.max(this.#lastConfigurationIn, slot);
    this.#configurationsIn.set(slot, [...(this.#configurationsIn.get(slot) ?? []), control.configuration]);
  }

  /**
   * P2c of Paxos Made Simple (rule 3, adopt per slot): a majority has promised, and has accepted no other value since
   * the highest earlier ballot that proposed this one. So a wrong value is found when it is proposed, even if it is
   * never decided. This reads the votes on the disks, and not what the promises reported.
   */
  #checkPhaseOne(member: number, { slot, ballot, value }: AcceptedRecord): void {
    const number = ballotNumber(ballot);
    const { configuration } = this.#governingAt(slot, ballot);
    const promised = (voter: number): boolean => voter === member || this.#promisedBy.get(number)?.has(voter) === true;
    if (!isMajority(configuration, promised)) {
      throw new Violation(
        `member ${member} proposed slot ${slot} at ${ballotName(ballot)} without the promises of ${configurationName(configuration)}`,
      );
    }
    let since = 0;
    for (const [earlier, proposed] of this.#proposed.get(slot) ?? [])
      if (since < earlier && earlier < number && bytesEqual(proposed, value)) since = earlier;
    if (
      isMajority(configuration, (voter) => promised(voter) && !this.#decisions.votedBetween(voter, slot, since, number))
    )
      return;
    throw new Violation(
      `member ${member} proposed ${valueDigest(value)} in ${slot}@${ballotName(ballot)}, but had to adopt another value`,
    );
  }

  /**
   * The configuration that governs `slot` for the leader of `ballot`. A leader that proposed a different value in a
   * configuration's slot cannot know that configuration.
   */
  #governingAt(slot: number, ballot: Ballot): ConfigurationInForce {
    const known = this.configurations.findLast((each) => {
      const own = this.#proposed.get(each.slot)?.get(ballotNumber(ballot));
      return each.slot < slot && (own === undefined || bytesEqual(own, this.decided(each.slot) as ValueBytes));
    });
    return known as ConfigurationInForce;
  }

  /** A record became durable. If it accepts a value, it counts as this member's vote. */
  durable(member: number, record: WalRecord): void {
    if (record.type !== "accepted") return;
    this.#propose(record.slot, record.ballot, record.value);
    for (const { value } of this.#decisions.vote(member, record)) this.#checkNotFailed(value);
  }

  #checkNotFailed(value: ValueBytes): void {
    if (this.#failedCommands.size === 0) return;
    const failed = commandTexts(value).find((text) => this.#failedCommands.has(text));
    if (failed !== undefined) throw new Violation(`${failed} was decided although its proposal had failed`);
  }

  #propose(slot: number, ballot: Ballot, value: ValueBytes): void {
    let proposed = this.#proposed.get(slot);
    if (proposed === undefined) this.#proposed.set(slot, (proposed = new Map()));
    const known = proposed.get(ballotNumber(ballot));
    if (known === undefined) proposed.set(ballotNumber(ballot), value);
    else if (!bytesEqual(known, value))
      throw new Violation(
        `two values were proposed in ${slot}@${ballotName(ballot)}: ${valueDigest(known)} and ${valueDigest(value)}`,
      );
  }

  /** Decodes the commands of newly decided slots. This is done on demand, because only scenarios need them. */
  #readDecided(): void {
    while (this.#commandEnds.length <= this.decidedThrough) {
      this.#commands.push(...commandTexts(this.decided(this.#commandEnds.length) as ValueBytes));
      this.#commandEnds.push(this.#commands.length);
    }
  }

  /**
   * A member sends a message. Everything that the message asserts must be true, and durable on the member's disk (rule
   * 5, durable first).
   */
  leaves(member: number, message: Message, disk: Disk): void {
    switch (message.type) {
      case "prepare":
        this.#noteCommitment(member, message.ballot, message.ballot.round);
        return this.#mustBeDurable(member, disk, message.type);
      case "promise":
        this.#noteCommitment(member, message.ballot, 0);
        this.#mustBeDurable(member, disk, message.type);
        this.#checkReport(member, message, disk);
        return this.#promise(member, message);
      case "promiseNeedsSnapshot":
        this.#noteCommitment(member, message.ballot, 0);
        return this.#mustBeDurable(member, disk, message.type);
      case "accepted":
        this.#noteCommitment(member, message.ballot, 0);
        return this.#checkVotes(member, message);
      case "accept":
        this.#noteCommitment(member, message.ballot, message.ballot.round);
        this.#mustBeDurable(member, disk, message.type);
        return this.#checkAccept(member, message);
      case "heartbeat":
        return this.#checkChosen(member, message.chosenThrough);
      default:
    }
  }

  #promise(member: number, { ballot, nextSlot }: PromiseReply): void {
    if (nextSlot !== null) return;
    const number = ballotNumber(ballot);
    const promised = this.#promisedBy.get(number);
    if (promised === undefined) this.#promisedBy.set(number, new Set([member]));
    else promised.add(member);
  }

  #noteCommitment(member: number, ballot: Ballot, ownRound: number): void {
    let vouched = this.#commitments.get(member);
    if (vouched === undefined) this.#commitments.set(member, (vouched = { promised: ZERO_BALLOT, ownRound: 0 }));
    vouched.promised = maxBallot(vouched.promised, ballot);
    vouched.ownRound = Math.max(vouched.ownRound, ownRound);
  }

  #mustBeDurable(member: number, disk: Disk, what: string): void {
    const { promised, ownRound } = this.#commitments.get(member) as Commitment;
    if (compareBallots(disk.promised, promised) >= 0 && disk.ownRound >= ownRound) return;
    throw new Violation(`member ${member} sent ${what} for ${ballotName(promised)} before that ballot was durable`);
  }

  /**
   * A promise must report everything accepted below its ballot in the slots that it covers (rule 3, adopt per slot;
   * rule 21, promise outlives the log). Entries learned, or accepted at the ballot itself, may be missing: they can
   * arrive while the promise waits for the disk.
   */
  #checkReport(member: number, { ballot, fromSlot, nextSlot, entries }: PromiseReply, disk: Disk): void {
    const reported = new Map(entries.map((entry) => [entry.slot as number, entry]));
    for (const [slot, held] of disk.entries) {
      if (slot < fromSlot || slot >= (nextSlot ?? Infinity) || held.learned || compareBallots(held.ballot, ballot) >= 0)
        continue;
      const entry = reported.get(slot);
      const isReported = entry !== undefined && (entry.chosen || compareBallots(entry.ballot, held.ballot) >= 0);
      if (!isReported)
        throw new Violation(`member ${member} promised ${ballotName(ballot)} without reporting slot ${slot}`);
    }
    for (const { slot, ballot: at, chosen } of entries) {
      if (chosen || this.#decisions.holds(member, slot, at)) continue;
      throw new Violation(`member ${member} reported slot ${slot} at ${ballotName(at)} before it was durable`);
    }
  }

  #checkVotes(member: number, { ballot, from, through }: Accepted): void {
    const known = this.#acknowledged.get(member);
    const isMore =
      known !== undefined && ballotsEqual(known.ballot, ballot) && known.from <= from && known.through >= from;
    for (let slot = isMore ? known.through + 1 : from; slot <= through; slot++) {
      if (this.#decisions.holds(member, slot, ballot)) continue;
      throw new Violation(
        `member ${member} acknowledged slot ${slot} at ${ballotName(ballot)} without holding it durably`,
      );
    }
    this.#acknowledged.set(member, { ballot, from, through: isMore ? Math.max(known.through, through) : through });
  }

  #checkAccept(member: number, { ballot, firstSlot, values, chosenThrough }: Accept): void {
    values.forEach((value, index) => this.#propose(firstSlot + index, ballot, value));
    this.#checkChosen(member, chosenThrough);
  }

  #checkChosen(member: number, through: number): void {
    if (through > this.decidedThrough)
      throw new Violation(
        `member ${member} reported chosen ≤ ${through}, but only ≤ ${this.decidedThrough} is decided`,
      );
  }

  won(member: number, boot: number, ballot: Ballot): void {
    const name = ballotName(ballot);
    const leader = `member ${member} (boot ${boot})`;
    const known = this.#leaders.get(name);
    if (known !== undefined) throw new Violation(`${known} and ${leader} both won ballot ${name}`);
    if (memberNumber(ballot.memberId) !== member) throw new Violation(`${leader} won ballot ${name} of another member`);
    this.#leaders.set(name, leader);
  }

  /** A member applies an entry. It must be the decided one. */
  applied(member: number, { slot, value }: ChosenEntry): void {
    const decided = this.decided(slot);
    if (decided !== undefined && bytesEqual(decided, value)) return;
    const actual = decided === undefined ? "nothing is decided there" : `${valueDigest(decided)} is decided there`;
    throw new Violation(`member ${member} applied ${valueDigest(value)} in slot ${slot}, but ${actual}`);
  }

  /** A member's state must be the result of applying the decided slots up to its own slot. */
  holds(member: number, { handle, commands }: ReplicaSnapshot): void {
    this.#readDecided();
    const end = this.#commandEnds[handle.slot];
    const same = end === commands.length && commands.every((text, index) => this.#commands[index] === text);
    if (!same) throw new Violation(`the state of member ${member} differs from the decided slots up to ${handle.slot}`);
  }

  /**
   * A leader reports the change at `slot` as done (rule 16a, change done). By then a majority of the new voters must
   * have all slots up to it on disk, and a record that they are chosen. Some slot above must be decided.
   */
  done(member: number, slot: number, diskOf: (member: number) => Disk): void {
    this.#checkDone(`member ${member} reported the change at slot ${slot} as done`, slot, diskOf);
    this.#doneSlot = Math.max(this.#doneSlot, slot);
  }

  #checkDone(claim: string, slot: number, diskOf: (member: number) => Disk): void {
    const set = this.configurations.find((known) => known.slot === slot);
    if (set === undefined) throw new Violation(`${claim}, but no configuration is decided there`);
    if (this.decidedThrough <= slot) throw new Violation(`${claim}, but no slot above is decided`);
    const { configuration } = set;
    const holding = isMajority(configuration, (voter) => diskOf(voter).chosenThrough >= slot);
    if (!holding)
      throw new Violation(
        `${claim}, but no majority of ${configurationName(configuration)} has all slots up to it on disk as chosen`,
      );
  }

  /**
   * A member responded that a change is done at `slot`. The configuration set there must contain the change, and the
   * change must really be done (rule 16a, change done).
   */
  changed(change: ConfigurationChange, slot: number, diskOf: (member: number) => Disk): void {
    const set = this.configurations.find((known) => known.slot === slot);
    const { voters, learners } = set?.configuration ?? { voters: [], learners: [] };
    const votes = (memberId: string | null): boolean => voters.some((member) => member.id === memberId);
    const learns = (memberId: string): boolean => learners.some((member) => member.id === memberId);
    const made =
      change.type === "addLearner"
        ? votes(change.member.id) || learns(change.member.id)
        : change.type === "promote"
          ? votes(change.memberId) && !votes(change.replaces)
          : !votes(change.memberId) && !learns(change.memberId);
    if (set === undefined || !made)
      throw new Violation(
        `a change was reported as done at slot ${slot}, but the configuration there does not contain it`,
      );
    this.#checkDone(`a change was reported as done at slot ${slot}`, slot, diskOf);
  }

  /** A member answers a read from its state at `slot`. That must include all that clients knew before the read. */
  read({ id, member, floor }: { id: number; member: number; floor: number }, slot: number): void {
    if (slot >= floor) return;
    throw new Violation(
      `read ${id} at member ${member} returned slot ${slot}, but slot ${floor} was known before it started`,
    );
  }

  /** A proposal failed with an error that says it will never execute. */
  proposalFailed(texts: readonly string[]): void {
    this.#readDecided();
    for (const text of texts) {
      if (this.#commands.includes(text)) throw new Violation(`${text} is decided although its proposal failed`);
      this.#failedCommands.add(text);
    }
  }

  /** A member restarts with the contents of its disk. */
  recovered(member: number, { promised, ownRound, chosenThrough }: RecoveredState): void {
    this.#recorded.set(member, promised);
    this.#knownChosen.set(member, chosenThrough);
    const vouched = this.#commitments.get(member);
    if (vouched === undefined) return;
    if (compareBallots(promised, vouched.promised) < 0) {
      throw new Violation(
        `member ${member} lost its promise ${ballotName(vouched.promised)} and restarted with ${ballotName(promised)}`,
      );
    }
    if (ownRound < vouched.ownRound)
      throw new Violation(`member ${member} lost the record that it used round ${vouched.ownRound}`);
  }
}
