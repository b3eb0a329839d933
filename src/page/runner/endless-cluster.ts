import type { Input, PaxosEvent } from "../../paxos/interface.ts";
import { SimulatedMember } from "../../simulation/scenario/member.ts";
import { memberIdOf, memberNumber, scenarioConfiguration } from "../../simulation/scenario/names.ts";
import { type Envelope, Network } from "../../simulation/scenario/network.ts";
import { SeededRandom } from "../../simulation/scenario/seeded-random.ts";

const SIZE = 5;
/**
 * Simulated time per step, and a message's latency. One of the five members ticks per step, so each does every 10 ms.
 */
const STEP_MS = 2;
const SNAPSHOT_EVERY = 64;

/**
 * How many of the client's writes 1, 2, 3, … a state holds without a gap. The command `1-7` stands for writes 1 to 7.
 */
export function writesIn(commands: readonly string[]): number {
  return commands.reduce((held, text) => {
    const [first = 0, last = first] = text.split("-").map(Number);
    return first <= held + 1 ? Math.max(held, last) : held;
  }, 0);
}

/**
 * A simulated cluster of five members on the production Paxos code, with a client that never stops writing. Unlike
 * `ScenarioCluster`, it keeps no history for a checker, so it can run forever in bounded memory.
 */
export class EndlessCluster {
  readonly network = new Network();
  readonly members: readonly SimulatedMember[] = Array.from(
    { length: SIZE },
    (_, index) => new SimulatedMember(index + 1, { timings: {}, limits: { retainedLogBytes: 0 } }),
  );
  nowMs = 0;
  /** The number of writes that the client knows to be done. */
  confirmed = 0;
  /** The time between the last two confirmations. */
  gapMs = 0;
  #confirmedMs = 0;
  /** The member that is handling the client's pending write. */
  #asked: SimulatedMember | null = null;
  #proposalId = 0;
  readonly #random: SeededRandom;
  readonly #onEvent: (member: number, event: PaxosEvent) => void;

  /** Starts the members and runs until a write is confirmed, so that the page's first picture already has a leader. */
  constructor(seed: number, onEvent: (member: number, event: PaxosEvent) => void) {
    this.#random = new SeededRandom(seed);
    this.#onEvent = onEvent;
    for (const member of this.members) {
      member.join({ slot: 0, configuration: scenarioConfiguration(SIZE) });
      member.start();
    }
    this.#input(this.#member(1), { type: "campaign" });
    while (this.confirmed === 0) this.step();
  }

  step(): void {
    this.nowMs += STEP_MS;
    for (const envelope of [...this.network.inFlight]) this.#deliver(envelope);
    const ticking = this.#member(((this.nowMs / STEP_MS) % SIZE) + 1);
    ticking.uptimeMs += STEP_MS * SIZE;
    this.#input(ticking, { type: "tick", nowMs: ticking.uptimeMs, random: this.#random.next() });
    this.#write();
  }

  /** Crashes a member, and tells the others that their links to it have closed. */
  kill(number: number): void {
    const member = this.#member(number);
    member.crash();
    this.network.clear(number);
    if (this.#asked === member) this.#asked = null;
    for (const other of this.members) this.#input(other, { type: "linkDown", peer: memberIdOf(number) });
  }

  start(number: number): void {
    const member = this.#member(number);
    if (member.running) return;
    member.start();
    for (const other of this.members.filter((each) => each !== member)) {
      this.#input(member, { type: other.running ? "linkUp" : "linkDown", peer: memberIdOf(other.number) });
      this.#input(other, { type: "linkUp", peer: memberIdOf(number) });
    }
  }

  /** Whether this member's own state has every confirmed write. */
  hasAllWrites(number: number): boolean {
    return writesIn(this.#member(number).replica.commands) >= this.confirmed;
  }

  #member(number: number): SimulatedMember {
    return this.members[number - 1] as SimulatedMember;
  }

  #write(): void {
    const leader = this.members.find((member) => member.leads && member.status().ready);
    if (this.#asked !== null || leader === undefined) return;
    this.#asked = leader;
    const commands = [new TextEncoder().encode(String(this.confirmed + 1))];
    this.#input(leader, { type: "propose", proposalId: ++this.#proposalId, commands });
  }

  #deliver(envelope: Envelope): void {
    const { from, to, payload } = envelope;
    this.network.remove(envelope);
    if (payload.type === "snapshot") this.#install(this.#member(to), this.#member(from));
    else this.#input(this.#member(to), { type: "message", from: memberIdOf(from), message: payload });
  }

  #input(member: SimulatedMember, input: Input): void {
    if (!member.running) return;
    const { number, disk } = member;
    member.step(input);
    const effects = member.takeEffects();
    // Sync the records at once, so that the messages that depend on them can be sent right away.
    disk.append(effects.records, effects.firstRecord);
    disk.sync();
    for (const { to, message } of effects.messages) this.network.send(number, memberNumber(to), message);
    for (const event of effects.events) this.#onEvent(number, event);
    for (const entry of effects.chosen) member.replica.apply(entry);
    if (effects.chosen.some(({ proposalId }) => proposalId === this.#proposalId)) this.#confirm();
    if (effects.failedProposals.length > 0) this.#asked = null;
    if (effects.fetchSnapshot !== null)
      this.network.send(memberNumber(effects.fetchSnapshot.from), number, { type: "snapshot" });
    if (effects.records.length > 0) this.#input(member, { type: "durable", record: disk.durable });
    if (member.replica.slot >= (disk.snapshot?.handle.slot ?? 0) + SNAPSHOT_EVERY) this.#snapshot(member);
  }

  #confirm(): void {
    this.confirmed += 1;
    this.gapMs = this.nowMs - this.#confirmedMs;
    this.#confirmedMs = this.nowMs;
    this.#asked = null;
  }

  #snapshot(member: SimulatedMember): void {
    const { handle, commands } = member.replica.snapshot(member.status().ballot);
    member.disk.writeSnapshot({ handle, commands: [`1-${writesIn(commands)}`] });
    member.restoreReplica();
    this.#input(member, { type: "snapshotTaken", handle });
  }

  #install(member: SimulatedMember, { running, disk: { snapshot } }: SimulatedMember): void {
    if (!running || snapshot === null || snapshot.handle.slot <= member.replica.slot) return;
    member.disk.writeSnapshot(snapshot);
    member.restoreReplica();
    member.step({ type: "snapshotInstalled", handle: snapshot.handle });
    this.#input(member, { type: "snapshotTaken", handle: snapshot.handle });
  }
}
