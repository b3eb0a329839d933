import { assert } from "../../base/codec/assert.ts";
import { crc32 } from "../../base/codec/crc32.ts";
import { type Ballot, ZERO_BALLOT } from "../../paxos/ballot.ts";
import type { Slot } from "../../paxos/ids.ts";
import type { ChosenEntry } from "../../paxos/interface.ts";
import { afterBarrier, type SnapshotHandle } from "../../paxos/records.ts";
import { decodeValue } from "../../paxos/value.ts";
import type { ConfigurationInForce } from "./decisions.ts";
import { commandTexts } from "./names.ts";

/** A snapshot of a replica: its handle, and the commands applied up to its slot. */
export interface ReplicaSnapshot {
  readonly handle: SnapshotHandle;
  readonly commands: readonly string[];
}

/** The cluster id of every scenario. */
const CLUSTER = "c".repeat(32);

const encoder = new TextEncoder();

/** A minimal replicated state: the list of applied commands, and the metadata of the applied prefix. */
export class Replica {
  readonly #commands: string[] = [];
  #handle: SnapshotHandle;

  /** Starts from `snapshot`, or else empty, with the configuration that the member was bootstrapped or added with. */
  constructor(bootstrap: ConfigurationInForce, snapshot: ReplicaSnapshot | null) {
    const known = { configuration: bootstrap.configuration, configurationSlot: bootstrap.slot as Slot };
    this.#handle = snapshot?.handle ?? {
      ...known,
      slot: 0 as Slot,
      leaderBallot: ZERO_BALLOT,
      leaderChanges: 0,
      epochs: [],
      promised: ZERO_BALLOT,
      cluster: CLUSTER,
      checksum: 0,
    };
    this.#commands.push(...(snapshot?.commands ?? []));
  }

  /** The last applied slot. */
  get slot(): Slot {
    return this.#handle.slot;
  }

  get commands(): readonly string[] {
    return this.#commands;
  }

  get leaderBallot(): Ballot {
    return this.#handle.leaderBallot;
  }

  /** Whether the replica has applied the slot that set its configuration. Until then it cannot serve as a snapshot. */
  get isWhole(): boolean {
    return this.#handle.slot >= this.#handle.configurationSlot;
  }

  /** Applies the entry of the next slot. */
  apply({ slot, value }: ChosenEntry): void {
    assert(slot === this.#handle.slot + 1, `slot ${slot} is applied after slot ${this.#handle.slot}`);
    const decoded = decodeValue(value);
    let { configuration, configurationSlot, checksum } = this.#handle;
    const leaders = decoded.kind === "barrier" ? afterBarrier(this.#handle, decoded.ballot) : {};
    if (decoded.kind === "configuration" && slot > configurationSlot)
      [configuration, configurationSlot] = [decoded.configuration, slot];
    for (const text of commandTexts(value)) {
      this.#commands.push(text);
      checksum = crc32(encoder.encode(`${text}\n`), checksum);
    }
    this.#handle = { ...this.#handle, ...leaders, slot, configuration, configurationSlot, checksum };
  }

  /** A snapshot that records the given promised ballot. Default: the promise that the replica started with. */
  snapshot(promised: Ballot = this.#handle.promised): ReplicaSnapshot {
    return { handle: { ...this.#handle, promised }, commands: [...this.#commands] };
  }
}
