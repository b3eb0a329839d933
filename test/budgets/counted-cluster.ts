import { expect } from "vitest";
import { DEFAULT_SEGMENT_BYTES, DEFAULT_SNAPSHOT_BYTES } from "../../src/base/defaults.ts";
import type { Clock } from "../../src/base/time/clock.ts";
import { SynodClient } from "../../src/client/client.ts";
import type { MemberParts } from "../../src/engine/member/member-parts.ts";
import { planMemory } from "../../src/engine/member/memory-plan.ts";
import type { FileHandle, FileSystem } from "../../src/engine/storage/interface.ts";
import { twoStepWriter } from "../../src/engine/storage/disk/two-step-writer.ts";
import { drainPromises } from "../../src/simulation/simulator/drain-promises.ts";
import { Network } from "../../src/simulation/simulator/network.ts";
import { type StoreComputer, storeProgram } from "../../src/simulation/simulator/store-program.ts";
import { World } from "../../src/simulation/simulator/world.ts";
import type { StoreState } from "../../src/store/store-state.ts";
import { createComputers, LOSSLESS } from "../engine/member/computers.ts";
import { HOP_MS, HOSTS } from "./simulated-connection.ts";

const NOTHING = { syncs: 0, messages: 0, sent: 0, written: 0, timers: 0, ms: 0 };
export type Counts = typeof NOTHING;

const MIB = 1024 * 1024;
/** The Helm chart gives a member this much. The quota is fixed, because the load with snapshots is sized for it. */
const MEMORY = { ...planMemory(512 * MIB, Infinity), quotaBytes: 240 * MIB };

/** Simulated members with the settings of a real process. It counts what all of them do together. */
export class CountedCluster {
  readonly #world = new World(1, drainPromises);
  readonly #computers: StoreComputer[];
  #counts = { ...NOTHING };
  snapshots = 0;

  /** `shrink` divides the sizes of segments, of the log between snapshots, and of the quota. */
  constructor(size: number, shrink = 1, memory = MEMORY) {
    const program = storeProgram();
    this.#computers = createComputers(size, {
      world: this.#world,
      network: () => network,
      program: { ...program, createMember: (parts) => program.createMember(this.#countedParts(parts)) },
      segmentBytes: DEFAULT_SEGMENT_BYTES / shrink,
      snapshotBytes: DEFAULT_SNAPSHOT_BYTES / shrink,
      memory: { ...memory, quotaBytes: memory.quotaBytes / shrink },
    });
    const network: Network = new Network(this.#world, () => ({ latencyMs: HOP_MS, ...LOSSLESS }), this.#computers);
    for (const computer of this.#computers) {
      const files = this.#countedFiles(computer.disk.fileSystem());
      computer.disk.fileSystem = () => files;
      computer.start();
    }
  }

  get leader(): StoreComputer {
    return this.#computers.find(({ member }) => member?.leads) as StoreComputer;
  }

  get follower(): StoreComputer {
    return this.#computers.findLast(({ member }) => !member?.leads) as StoreComputer;
  }

  connect(computer: StoreComputer): SynodClient {
    const host = `member-${computer.number}`;
    HOSTS.set(host, { world: this.#world, computer });
    return new SynodClient({ endpoints: [host], credentials: false, clock: this.#clientClock });
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#clientClock.schedule(ms, resolve));
  }

  /** Lets the time pass until `work` is done, and returns what happened meanwhile. */
  async run(work: () => Promise<unknown>): Promise<Counts> {
    const startMs = this.#world.nowMs;
    let isDone = false;
    this.#counts = { ...NOTHING };
    const working = work().finally(() => (isDone = true));
    const passing = this.#world.run(startMs + 300_000, () => isDone).then(() => expect(isDone).toBe(true));
    await Promise.all([working, passing]);
    return { ...this.#counts, ms: this.#world.nowMs - startMs };
  }

  readonly #clientClock: Clock = {
    nowMs: () => this.#world.nowMs,
    wallMs: () => this.#world.nowMs,
    random: () => 0.5,
    schedule: (ms, task) => {
      let isCancelled = false;
      this.#world.after(ms, () => {
        if (isCancelled) return;
        this.#world.expectPromises();
        task();
      });
      return () => (isCancelled = true);
    },
  };

  #countedParts(parts: MemberParts<StoreState>): MemberParts<StoreState> {
    const { links, storage } = parts;
    const { writeSnapshot } = storage;
    storage.writeSnapshot = (...args) => writeSnapshot(...args).then(() => void (this.snapshots += 1));
    const send: typeof links.send = (to, bytes, ...rest) => {
      this.#counts.messages += 1;
      this.#counts.sent += bytes.length;
      return links.send(to, bytes, ...rest);
    };
    this.#countTimers(parts.clock);
    return { ...parts, links: { ...links, send } };
  }

  /** The storage has this clock already, so it is changed in place. Its periodic timers are made of single ones. */
  #countTimers(clock: Clock): void {
    const schedule = clock.schedule.bind(clock);
    clock.schedule = (ms, task) => schedule(ms, this.#counted("timers", task));
  }

  #countedFiles(files: FileSystem): FileSystem {
    const countedFile = (file: FileHandle): FileHandle => ({
      ...file,
      datasync: this.#counted("syncs", file.datasync),
      write: (bytes, position) => {
        this.#counts.written += bytes.length;
        return file.write(bytes, position);
      },
    });
    return {
      ...files,
      open: (...args) => files.open(...args).then(countedFile),
      syncDirectory: this.#counted("syncs", files.syncDirectory),
      durableWriter: () => twoStepWriter,
    };
  }

  #counted<Args extends unknown[], R>(name: keyof Counts, call: (...args: Args) => R): (...args: Args) => R {
    return (...args) => {
      this.#counts[name] += 1;
      return call(...args);
    };
  }
}
