import { assert } from "../../base/codec/assert.ts";
import { type CoreStatus, PaxosCore } from "../../paxos/core.ts";
import type { Effects, Input, Limits, Timings } from "../../paxos/interface.ts";
import type { OutgoingMessage } from "../../paxos/messages.ts";
import type { Slot } from "../../paxos/ids.ts";
import type { ConfigurationInForce } from "./decisions.ts";
import { Disk } from "./disk.ts";
import { memberIdOf } from "./names.ts";
import { Replica } from "./replica.ts";

export interface MemberSettings {
  readonly timings: Partial<Timings>;
  readonly limits: Partial<Limits>;
}

/** Each restart of a member raises its `nonceSeed` by this much, so that it does not reuse earlier nonces. */
const NONCES_PER_BOOT = 1_000_000;

/** One member of a scenario: a Paxos core with its disk, its replica, and the messages that wait for the disk. */
export class SimulatedMember {
  readonly number: number;
  readonly disk = new Disk();
  /** Number of the current boot, from 1. */
  boot = 0;
  /** Milliseconds since the start of this boot, by the member's own clock. */
  uptimeMs = 0;
  /** If set, every random draw by this member returns this value. */
  fixedDraw: number | null = null;
  readonly #settings: MemberSettings;
  #core: PaxosCore | null = null;
  #bootstrap: ConfigurationInForce | null = null;
  #replica: Replica | null = null;
  #diskLost = false;
  #waiting: OutgoingMessage[] = [];
  /**
   * The Paxos core has declared that clock ticks before this time do nothing. Any other input resets it to -Infinity.
   */
  #quietUntilMs = -Infinity;

  constructor(number: number, settings: MemberSettings) {
    this.number = number;
    this.#settings = settings;
  }

  /** Receives its bootstrap record: a configuration, and the slot of the entry that set it. */
  join(bootstrap: ConfigurationInForce): void {
    assert(this.#bootstrap === null, `member ${this.number} was bootstrapped already`);
    this.#bootstrap = bootstrap;
    this.#replica = new Replica(bootstrap, null);
  }

  /** Whether the member was bootstrapped and still has its disk, so that it can start. */
  get exists(): boolean {
    return this.#bootstrap !== null && !this.#diskLost;
  }

  get bootstrapped(): boolean {
    return this.#bootstrap !== null;
  }

  /** Loses the disk. The member never returns; its replacement is a new member (rule 13, lost disk, new member). */
  loseDisk(): void {
    assert(this.#core === null, `member ${this.number} is down when it loses its disk`);
    this.#diskLost = true;
  }

  get running(): boolean {
    return this.#core !== null;
  }

  get replica(): Replica {
    assert(this.#replica !== null, `member ${this.number} was not bootstrapped`);
    return this.#replica;
  }

  /** Messages that wait for records to become durable. */
  get waiting(): readonly OutgoingMessage[] {
    return this.#waiting;
  }

  status(): CoreStatus {
    return this.#running().status();
  }

  /** Whether the member is collecting promises. */
  get campaigns(): boolean {
    return this.#core?.isCampaigning ?? false;
  }

  get leads(): boolean {
    return this.#core?.leads ?? false;
  }

  /** Starts a boot with the contents of the disk. */
  start(): void {
    assert(this.#core === null, `member ${this.number} is down before it starts`);
    assert(this.#bootstrap !== null && !this.#diskLost, `member ${this.number} has a disk and a bootstrap record`);
    this.boot += 1;
    this.uptimeMs = 0;
    this.#quietUntilMs = -Infinity;
    const { timings, limits } = this.#settings;
    const { configuration, slot } = this.#bootstrap;
    this.#replica = new Replica(this.#bootstrap, this.disk.snapshot);
    this.#core = new PaxosCore({
      self: memberIdOf(this.number),
      configuration,
      configurationSlot: slot as Slot,
      recovered: this.disk.recover(),
      timings,
      limits,
      nonceSeed: this.boot * NONCES_PER_BOOT,
    });
  }

  /** Ends the boot. Memory, unsynced records and the messages that waited for them are lost. */
  crash(): void {
    this.#core = null;
    this.#waiting = [];
    this.disk.crash();
  }

  step(input: Input): void {
    this.#running().step(input);
    if (input.type !== "tick" || input.nowMs >= this.#quietUntilMs) this.#quietUntilMs = -Infinity;
  }

  /** Takes the core's effects. Asserts that ticks before `quietUntilMs` had none, because real members skip them. */
  takeEffects(): Effects {
    const core = this.#running();
    const effects = core.takeEffects();
    if (this.#quietUntilMs > -Infinity)
      assert(isEmpty(effects), `no tick before ${this.#quietUntilMs} ms has an effect`);
    this.#quietUntilMs = core.quietUntilMs;
    return effects;
  }

  holdBack(message: OutgoingMessage): void {
    this.#waiting.push(message);
  }

  /** Takes the messages whose records are durable now. */
  releaseDurable(): readonly OutgoingMessage[] {
    const free = this.#waiting.filter((message) => message.afterRecord <= this.disk.durable);
    this.#waiting = this.#waiting.filter((message) => message.afterRecord > this.disk.durable);
    return free;
  }

  /** Replaces the replica with the snapshot on disk. */
  restoreReplica(): void {
    assert(this.#bootstrap !== null, `member ${this.number} was bootstrapped`);
    this.#replica = new Replica(this.#bootstrap, this.disk.snapshot);
  }

  #running(): PaxosCore {
    if (this.#core === null) throw new Error(`member ${this.number} is down`);
    return this.#core;
  }
}

function isEmpty(effects: Effects): boolean {
  const { records, messages, chosen, failedProposals, reads, changes, fetchSnapshot, events } = effects;
  return (
    fetchSnapshot === null &&
    [records, messages, chosen, failedProposals, reads, changes, events].every((list) => list.length === 0)
  );
}
