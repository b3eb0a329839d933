import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { ZERO_BALLOT } from "../../../src/paxos/ballot.ts";
import type { WalRecord, RecoveredEntry, RecoveredState } from "../../../src/paxos/records.ts";
import { entrySlot, WalSummary } from "../../../src/engine/storage/wal/wal-summary.ts";
import { accepted, campaign, chosen, BOOTSTRAP, learned, Boot, promised, snapshotHandle } from "./fixtures.ts";
import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { type Operation, SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";

const BOOTS = 4;

/** The operations of a run and their results. They determine what each later start must find. */
class Expectation {
  /** All records appended in all boots. A start must find the first `durable` ones, and may find more, in order. */
  history: WalRecord[] = [];
  durable = 0;
  /** The newest snapshot that was completed, and the newest that was started. */
  snapshotCompleted = 0;
  snapshotStarted = 0;
  bootstrapped = false;
  memberId: string | null = null;

  /**
   * Adds a record to the history and returns it. As in a real member, only slots that it holds are recorded as chosen.
   */
  append(record: WalRecord): WalRecord {
    if (record.type === "chosen") record = chosen(Math.min(record.through, this.#heldThrough()));
    this.history.push(record);
    return record;
  }

  /** The last slot that the snapshot and the records cover without a gap. */
  #heldThrough(): number {
    const slots = new Set(this.history.map(entrySlot));
    let through = this.snapshotCompleted;
    while (slots.has(through + 1)) through += 1;
    return through;
  }

  /**
   * Checks that `state` results from the first `length` records and that no durable record is missing. Null if it does.
   */
  check(state: RecoveredState, length: number): string | null {
    const snapshot = state.snapshot?.slot ?? 0;
    if (snapshot < this.snapshotCompleted || snapshot > this.snapshotStarted)
      return `snapshot ${snapshot}, not ${this.snapshotCompleted}`;
    if (length < this.durable || length > this.history.length) return `${length} records, not ${this.durable} or more`;
    this.history.length = length;
    this.durable = length;
    this.snapshotCompleted = this.snapshotStarted = snapshot;
    const found = JSON.stringify(readable(state));
    const expected = JSON.stringify(readable(stateAfter(this.history, state)));
    return found === expected ? null : `after ${length} records ${found}, not ${expected}`;
  }
}

function stateAfter(records: readonly WalRecord[], { snapshot }: RecoveredState): RecoveredState {
  const summary = new WalSummary();
  const entries = new Map<number, RecoveredEntry>();
  for (const record of records) {
    summary.note(record);
    if (entrySlot(record) <= (snapshot?.slot ?? 0)) continue;
    if (record.type === "accepted") entries.set(record.slot, { ...record, learned: false });
    if (record.type === "learned") entries.set(record.slot, { ...record, ballot: ZERO_BALLOT, learned: true });
  }
  let through = snapshot?.slot ?? 0;
  while (through < summary.chosenThrough && entries.has(through + 1)) through += 1;
  const sorted = [...entries.values()]
    .sort((a, b) => a.slot - b.slot)
    .map((entry) => (entry.slot > through ? entry : { ...entry, ballot: ZERO_BALLOT, learned: true }));
  return {
    promised: summary.promised,
    ownRound: summary.ownRound,
    snapshot,
    entries: sorted,
    chosenThrough: through as RecoveredState["chosenThrough"],
  };
}

function readable({ promised: { round }, ownRound, entries, chosenThrough }: RecoveredState): unknown {
  const shown = entries.map((entry) => [
    entry.slot,
    entry.ballot.round,
    entry.learned,
    entry.value.length,
    entry.value[0] ?? -1,
  ]);
  return { round, ownRound, chosenThrough, shown };
}

function snapshotState(slot: number): Uint8Array {
  return new SeededRandom(slot).bytes(200 + slot);
}

/**
 * Boots a member several times on one data directory. A kill or a power loss ends each boot at a random disk operation,
 * and in some boots syncs fail. Returns null, or what was lost or wrong. The disk reports success for the syncs that
 * `ignoreSync` selects, but does not execute them.
 */
export async function crashRun(seed: number, ignoreSync?: (operation: Operation) => boolean): Promise<string | null> {
  const random = new SeededRandom(seed);
  const disk = new SimulatedDisk(seed);
  if (ignoreSync !== undefined) disk.ignoreSync = ignoreSync;
  const expectation = new Expectation();
  for (let boot = 0; boot < BOOTS; boot++) {
    const last = boot === BOOTS - 1;
    const crashed = last
      ? new Promise<void>(() => {})
      : disk.crashAfter(random.integer(1, random.chance(0.3) ? 40 : 300));
    const failing = !last && random.chance(0.3);
    disk.fail = ({ kind, path }) => failing && kind === "datasync" && path.endsWith(".wal") && random.chance(0.04);
    const alive = { now: true };
    const problem = await Promise.race([bootOnce(disk, random, expectation, last, alive), crashed.then(() => null)]);
    alive.now = false;
    if (problem !== null) return `boot ${boot}: ${problem}`;
    if (random.chance(0.3)) disk.kill();
    else disk.losePower();
  }
  return null;
}

async function bootOnce(
  disk: SimulatedDisk,
  random: SeededRandom,
  expectation: Expectation,
  last: boolean,
  alive: { readonly now: boolean },
): Promise<string | null> {
  let boot: Boot;
  try {
    boot = await Boot.start(disk, { segmentBytes: 4096, maxBatchBytes: 3000 });
  } catch (error) {
    if (error instanceof SynodError && error.code === "SYNOD_ERR_DISK" && !last) return null;
    if (error instanceof SynodError) return `${error.code}: ${error.message}`;
    throw error;
  }
  const problem =
    expectation.check(boot.recovered, boot.storage.stats().records) ?? (await checkOtherFiles(boot, expectation));
  if (problem !== null || last) return problem;
  expectation.memberId = boot.storage.identity.id;
  const base = expectation.history.length;
  const { recorder } = boot;
  const note = recorder.onDurable.bind(recorder);
  recorder.onDurable = (record) => {
    expectation.durable = Math.max(expectation.durable, base + record);
    note(record);
  };
  const work = async (): Promise<void> => {
    for (let step = 0; step < 200 && alive.now; step++) await act(boot, random, expectation);
  };
  await Promise.race([work(), recorder.failed()]);
  return null;
}

async function checkOtherFiles(boot: Boot, expectation: Expectation): Promise<string | null> {
  const { storage } = boot;
  if (expectation.memberId !== null && storage.identity.id !== expectation.memberId) return "another member id";
  if (expectation.bootstrapped && storage.bootstrap?.cluster !== BOOTSTRAP.cluster)
    return "the bootstrap record is missing";
  const reader = await storage.openSnapshot();
  if (reader === null) return null;
  const state = await reader.read(0, reader.size);
  const expected = snapshotState(reader.handle.slot);
  await reader.close();
  return Buffer.compare(state, expected) === 0 ? null : "the snapshot's state differs";
}

async function act(boot: Boot, random: SeededRandom, expectation: Expectation): Promise<void> {
  const choice = random.integer(0, 30);
  if (choice === 0) {
    await boot.storage.saveBootstrap(BOOTSTRAP);
    expectation.bootstrapped = true;
  } else if (choice <= 2) {
    const slot = expectation.snapshotStarted + random.integer(1, 5);
    expectation.snapshotStarted = slot;
    const state = snapshotState(slot);
    await boot.storage.writeSnapshot(
      snapshotHandle(slot),
      (async function* () {
        yield state.subarray(0, 100);
        yield state.subarray(100);
      })(),
    );
    expectation.snapshotCompleted = slot;
  } else if (choice <= 4) {
    boot.clock.advance(100);
  } else if (choice <= 14) {
    for (let turns = random.integer(1, 30); turns > 0; turns--) await undefined;
  } else {
    const records = Array.from({ length: random.integer(1, 3) }, () =>
      expectation.append(someRecord(random, expectation.snapshotStarted)),
    );
    const number = boot.append(...records);
    if (random.chance(0.4)) await boot.recorder.reached(number);
  }
}

function someRecord(random: SeededRandom, snapshot: number): WalRecord {
  const slot = snapshot + random.integer(1, 12);
  const round = random.integer(1, 1000);
  switch (random.integer(0, 6)) {
    case 0:
      return promised(round);
    case 1:
      return campaign(round);
    case 2:
      return chosen(slot);
    case 3:
      return learned(slot, `value ${round}`);
    case 4:
      return { type: "probe" };
    default:
      return accepted(
        slot,
        round,
        random.bytes(random.chance(0.1) ? random.integer(500, 5000) : random.integer(0, 300)),
      );
  }
}
