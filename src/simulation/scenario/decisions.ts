import type { Ballot } from "../../paxos/ballot.ts";
import type { Configuration } from "../../paxos/configuration.ts";
import type { ValueBytes } from "../../paxos/messages.ts";
import { bytesEqual } from "../../paxos/replica-log.ts";
import { decodeControlValue } from "../../paxos/value.ts";
import { ballotNumber, memberNumber, valueDigest } from "./names.ts";
import { Violation } from "./violation.ts";

/** A configuration, and the slot of the entry that set it. It governs all slots above. */
export interface ConfigurationInForce {
  readonly slot: number;
  readonly configuration: Configuration;
}

export interface DecidedEntry {
  readonly slot: number;
  readonly value: ValueBytes;
}

interface Votes {
  readonly value: ValueBytes;
  readonly members: Set<number>;
}

/**
 * What is decided, as seen from outside. A slot is decided once a majority of its voters held it on disk at one ballot.
 * The voters of a slot depend on the slots below, so slots are decided in order. Shares no vote counting with the
 * members.
 */
export class Decisions {
  /** In slot order, starting with the bootstrap configuration. */
  readonly #configurations: ConfigurationInForce[];
  /** Slot → ballot → voters. A vote remains valid even if the disk that holds it is lost. */
  readonly #votes = new Map<number, Map<number, Votes>>();
  /** The decided values in slot order. In a restored cluster, they start after the slots of its predecessor. */
  readonly #decided: ValueBytes[] = [];
  readonly #inherited: number;

  /** A restored or recovered cluster begins above `inherited` slots, which another cluster has decided. */
  constructor(bootstrap: Configuration, inherited: number) {
    this.#inherited = inherited;
    this.#configurations = [{ slot: 0, configuration: bootstrap }];
  }

  /** All slots up to here are decided. */
  get through(): number {
    return this.#inherited + this.#decided.length;
  }

  decided(slot: number): ValueBytes | undefined {
    return this.#decided[slot - this.#inherited - 1];
  }

  /** All configurations that were ever in force, starting with the bootstrap configuration. */
  get configurations(): readonly ConfigurationInForce[] {
    return this.#configurations;
  }

  /** The configuration that governs `slot`, based on the slots decided so far. */
  governing(slot: number): ConfigurationInForce {
    return this.#configurations.findLast((known) => known.slot < slot) as ConfigurationInForce;
  }

  /** Whether the disk of `member` ever held `slot` at `ballot`. */
  holds(member: number, slot: number, ballot: Ballot): boolean {
    return this.#votes.get(slot)?.get(ballotNumber(ballot))?.members.has(member) === true;
  }

  /** Whether the disk of `member` ever held `slot` at a ballot strictly between two results of `ballotNumber`. */
  votedBetween(member: number, slot: number, above: number, below: number): boolean {
    for (const [number, { members }] of this.#votes.get(slot) ?? [])
      if (above < number && number < below && members.has(member)) return true;
    return false;
  }

  /** The disk of `member` holds `value` in `slot` at `ballot`. Returns the entries that this decides. */
  vote(member: number, { slot, ballot, value }: { slot: number; ballot: Ballot; value: ValueBytes }): DecidedEntry[] {
    if (slot <= this.#inherited) throw new Violation(`member ${member} voted in the inherited slot ${slot}`);
    let ballots = this.#votes.get(slot);
    if (ballots === undefined) this.#votes.set(slot, (ballots = new Map()));
    const name = ballotNumber(ballot);
    let votes = ballots.get(name);
    if (votes === undefined) ballots.set(name, (votes = { value, members: new Set() }));
    votes.members.add(member);
    if (slot > this.through + 1) return [];
    if (!this.#count(slot, votes)) return [];
    const known = this.decided(slot);
    if (known === undefined) return this.#decideFrom(value);
    if (!bytesEqual(known, value)) throw twoDecisions(slot, known, value);
    return [];
  }

  #decideFrom(value: ValueBytes): DecidedEntry[] {
    const entries: DecidedEntry[] = [];
    for (let next: ValueBytes | undefined = value; next !== undefined; next = this.#majorityAt(this.through + 1)) {
      this.#decided.push(next);
      const entry = { slot: this.through, value: next };
      entries.push(entry);
      const control = decodeControlValue(next);
      if (control?.kind === "configuration")
        this.#configurations.push({ slot: entry.slot, configuration: control.configuration });
    }
    return entries;
  }

  /** The value that a majority holds in the first undecided slot. */
  #majorityAt(slot: number): ValueBytes | undefined {
    let found: ValueBytes | undefined;
    for (const votes of this.#votes.get(slot)?.values() ?? []) {
      if (!this.#count(slot, votes)) continue;
      if (found !== undefined && !bytesEqual(found, votes.value)) throw twoDecisions(slot, found, votes.value);
      found = votes.value;
    }
    return found;
  }

  #count(slot: number, { members }: Votes): boolean {
    return isMajority(this.governing(slot).configuration, (member) => members.has(member));
  }
}

function twoDecisions(slot: number, first: ValueBytes, second: ValueBytes): Violation {
  return new Violation(`slot ${slot} was decided twice: ${valueDigest(first)} and ${valueDigest(second)}`);
}

/** Whether `holds` is true for more than half of the voters. */
export function isMajority({ voters }: Configuration, holds: (member: number) => boolean): boolean {
  let holding = 0;
  for (const { id } of voters) if (holds(memberNumber(id))) holding += 1;
  return holding * 2 > voters.length;
}
