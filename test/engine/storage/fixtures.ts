import type { Ballot } from "../../../src/paxos/ballot.ts";
import { memberId, slot } from "../../../src/paxos/ids.ts";
import type { WalRecord, RecoveredState, SnapshotHandle } from "../../../src/paxos/records.ts";
import type { BootstrapRecord, Storage, StorageListener } from "../../../src/engine/storage/interface.ts";
import { openStorage, type StorageOptions } from "../../../src/engine/storage/open.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import type { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";
import { readAllRecovered } from "../../../src/simulation/simulator/checked-storage.ts";

export const DIRECTORY = "/data";
export const A = memberId("a".repeat(32));

export const BOOTSTRAP: BootstrapRecord = {
  cluster: "c".repeat(32),
  origin: bootstrappedAt(0),
  configuration: { voters: [{ id: A, name: "one", address: "localhost:1" }], learners: [], removed: [] },
  configurationSlot: slot(0),
};

export const ballot = (round: number): Ballot => ({ round, memberId: A });
export const text = (value: string): Uint8Array => new TextEncoder().encode(value);
export const promised = (round: number): WalRecord => ({ type: "promised", ballot: ballot(round) });
export const campaign = (round: number): WalRecord => ({ type: "campaign", ballot: ballot(round) });
export const chosen = (through: number): WalRecord => ({ type: "chosen", through: slot(through) });
export const accepted = (at: number, round: number, value: Uint8Array | string): WalRecord => ({
  type: "accepted",
  slot: slot(at),
  ballot: ballot(round),
  value: typeof value === "string" ? text(value) : value,
});
export const learned = (at: number, value: string): WalRecord => ({
  type: "learned",
  slot: slot(at),
  value: text(value),
});

export function snapshotHandle(at: number): SnapshotHandle {
  const { cluster, configuration } = BOOTSTRAP;
  return {
    slot: slot(at),
    configuration,
    configurationSlot: slot(0),
    leaderBallot: ballot(1),
    leaderChanges: 1,
    epochs: [],
    promised: ballot(1),
    cluster,
    checksum: at * 7,
  };
}

export async function* stream(...pieces: Uint8Array[]): AsyncIterable<Uint8Array> {
  for (const piece of pieces) yield piece;
}

/** Records all calls of the storage, and lets a test wait until a record is durable. */
export class Recorder implements StorageListener {
  readonly durableCalls: number[] = [];
  readonly failures: Error[] = [];
  readonly repeated: Error[] = [];
  readonly space: boolean[] = [];
  readonly samples: { readonly records: number }[] = [];
  #waiting: { readonly record: number; readonly resolve: () => void }[] = [];
  #failing: (() => void)[] = [];

  get durable(): number {
    return this.durableCalls.at(-1) ?? 0;
  }

  onDurable(record: number): void {
    this.durableCalls.push(record);
    for (const { record: wanted, resolve } of this.#waiting) if (wanted <= record) resolve();
    this.#waiting = this.#waiting.filter(({ record: wanted }) => wanted > record);
  }

  onSyncFailed(error: Error): void {
    this.failures.push(error);
    for (const resolve of this.#failing) resolve();
  }

  onSyncRetry(error: Error): void {
    this.repeated.push(error);
  }

  onDiskFull(full: boolean): void {
    this.space.push(full);
  }

  onSync(sample: { readonly records: number }): void {
    this.samples.push(sample);
  }

  reached(record: number): Promise<void> {
    if (this.durable >= record) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.push({ record, resolve }));
  }

  failed(): Promise<void> {
    if (this.failures.length > 0) return Promise.resolve();
    return new Promise((resolve) => this.#failing.push(resolve));
  }
}

/** One boot of a member: it has the directory open and numbers the records that it appends. */
export class Boot {
  readonly storage: Storage;
  /** It includes the chosen entries, as learned ones. */
  readonly recovered: RecoveredState;
  readonly recorder: Recorder;
  readonly clock: ManualClock;
  #next = 1;

  private constructor(storage: Storage, recovered: RecoveredState, recorder: Recorder, clock: ManualClock) {
    this.storage = storage;
    this.recovered = recovered;
    this.recorder = recorder;
    this.clock = clock;
  }

  /** Opens the directory. Saves a bootstrap record, as a member without one must not append records. */
  static async start(disk: SimulatedDisk, options: StorageOptions = {}, { bootstrapped = true } = {}): Promise<Boot> {
    const recorder = new Recorder();
    const clock = new ManualClock();
    const storage = await openStorage({
      fileSystem: disk.fileSystem(),
      directory: DIRECTORY,
      memberName: "one",
      listener: recorder,
      options: { segmentBytes: 8192, timers: clock, ...options },
    });
    if (bootstrapped && storage.bootstrap === null) await storage.saveBootstrap(BOOTSTRAP);
    return new Boot(storage, await readAllRecovered(storage), recorder, clock);
  }

  /** Appends without waiting. Returns the number of the last record. */
  append(...records: WalRecord[]): number {
    this.storage.append(records, this.#next);
    this.#next += records.length;
    return this.#next - 1;
  }

  /** Appends and waits until all records are durable. */
  async keep(...records: WalRecord[]): Promise<void> {
    await this.recorder.reached(this.append(...records));
  }

  /** Lets the WAL go idle, so that it writes the empty batch that confirms the last sync. */
  async idle(): Promise<void> {
    const syncs = this.storage.stats().syncs;
    if (this.clock.pending === 0) return;
    this.clock.advance(100);
    while (this.storage.stats().syncs === syncs) await undefined;
  }
}

/** The entries as text, which makes failed comparisons readable. */
export function entriesOf(state: RecoveredState): string[] {
  return state.entries.map(
    ({ slot: at, ballot: { round }, value, learned: known }) =>
      `${at}:${known ? "learned" : round}:${new TextDecoder().decode(value)}`,
  );
}
