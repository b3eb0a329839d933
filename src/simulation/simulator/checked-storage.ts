import type { Member } from "../../engine/member/member.ts";
import type { Storage } from "../../engine/storage/interface.ts";
import { ZERO_BALLOT } from "../../paxos/ballot.ts";
import type { Slot } from "../../paxos/ids.ts";
import type { RecoveredEntry, RecoveredState } from "../../paxos/records.ts";
import type { ComputerDisk } from "./computer-disk.ts";
import type { ComputerChecker } from "./safety-checker.ts";
import type { World } from "./world.ts";

export interface CheckedStorageDeps {
  readonly world: World;
  readonly checker: ComputerChecker;
  readonly number: number;
  readonly disk: ComputerDisk;
  readonly member: () => Member | null;
  /** Resolves when a job such as the load of a snapshot has taken its time. */
  readonly takeTime: () => Promise<void>;
}

/** Everything that a storage has recovered. It reads the chosen entries from the disk, and adds them as learned. */
export async function readAllRecovered(storage: Storage): Promise<RecoveredState> {
  const { recovered } = storage;
  const chosen: RecoveredEntry[] = [];
  for (let slot = (recovered.snapshot?.slot ?? 0) + 1; slot <= recovered.chosenThrough;)
    for (const value of await storage.readValues(slot as Slot, recovered.chosenThrough, Infinity))
      chosen.push({ slot: slot++ as Slot, ballot: ZERO_BALLOT, value, learned: true });
  return { ...recovered, entries: [...chosen, ...recovered.entries] };
}

/** Wraps the real storage to report every write to the safety checker, and to delay jobs such as snapshots. */
export function checkedStorage(storage: Storage, deps: CheckedStorageDeps): Storage {
  const { world, checker, number, disk, takeTime } = deps;
  const slowly = <T>(job: Promise<T>): Promise<T> => {
    world.expectPromises();
    return job.finally(takeTime);
  };
  async function* slowChunks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    yield* chunks;
    await takeTime();
  }
  return {
    identity: storage.identity,
    bootstrap: storage.bootstrap,
    recovered: storage.recovered,
    forgetEntries: () => storage.forgetEntries(),
    stats: () => storage.stats(),
    close: () => storage.close(),
    saveBootstrap: (bootstrap) => storage.saveBootstrap(bootstrap),
    get stateVersion() {
      return storage.stateVersion;
    },
    allowVersion: (version) => slowly(storage.allowVersion(version)),
    append: (records, firstRecord) => {
      world.expectPromises();
      // Report the records to the safety checker, unless the disk was restored from an old copy. Such a member's
      // records matter only once a peer hears from it.
      if (!disk.wasRestored) checker.recorded(number, records);
      const member = deps.member();
      if (member?.leads === true) checker.logMayRunAhead(member.waitMs("logAhead"));
      storage.append(records, firstRecord);
    },
    readValues: (fromSlot, throughSlot, maxBytes) => {
      if (deps.member() !== null) checker.countEffect("logRead");
      return slowly(storage.readValues(fromSlot, throughSlot, maxBytes));
    },
    keepLog: (above) => {
      world.expectPromises();
      storage.keepLog(above);
    },
    writeSnapshot: async (handle, chunks) => {
      world.expectPromises();
      await storage.writeSnapshot(handle, slowChunks(chunks));
      if (!disk.wasRestored) checker.snapshot(number, handle);
    },
    openSnapshot: () => slowly(storage.openSnapshot()),
    get progress() {
      world.expectPromises();
      return storage.progress;
    },
    scrub: () => {
      world.expectPromises();
      return storage.scrub();
    },
    beginRepair: () => slowly(storage.beginRepair()),
    rewriteWal: (slot, records) => slowly(storage.rewriteWal(slot, records)),
  };
}
