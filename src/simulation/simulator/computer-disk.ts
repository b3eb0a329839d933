import type { SeededRandom } from "../scenario/seeded-random.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import { corruptSomething } from "./disk-corruption.ts";
import type { Pause } from "./pause.ts";
import { SimulatedDisk } from "./simulated-disk.ts";
import type { World } from "./world.ts";

export interface ComputerDiskDeps {
  readonly world: World;
  readonly pause: Pause;
  /** How long a sync takes now, in milliseconds. Infinity while the disk hangs. */
  syncMs(): number;
  /** How long any other disk call takes. Usually 0. */
  callMs(): number;
}

/** How often a sync checks whether the disk still hangs. */
const HUNG_LOOK_MS = 50;
/** When a slow disk recovers, its pending calls complete within this time. */
const USUAL_MS = 100;

/**
 * The disk of one computer: its latency and its faults. It can fail, fill up, be corrupted or lost, or be restored from
 * an old copy.
 */
export class ComputerDisk {
  readonly #deps: ComputerDiskDeps;
  readonly #random: SeededRandom;
  #disk: SimulatedDisk;
  #replacements = 0;
  #isCorrupt = false;
  #restoreVolume = false;
  #failNextSync = false;
  /** Outstanding calls, with the time at which each completes. */
  readonly #sleeping = new Map<() => void, number>();

  constructor(deps: ComputerDiskDeps, random: SeededRandom) {
    this.#deps = deps;
    this.#random = random;
    this.#disk = this.#make();
  }

  #make(): SimulatedDisk {
    const disk = new SimulatedDisk(this.#random.below(0x1_0000_0000));
    disk.traced = false;
    disk.latency = ({ kind }, proceed) => this.#waits(kind === "datasync", proceed);
    disk.promises = () => this.#deps.world.expectPromises();
    disk.fail = ({ kind }) => this.#fails(kind);
    return disk;
  }

  fileSystem(): FileSystem {
    return this.#disk.fileSystem();
  }

  /** How many times the disk was replaced with an empty one. Each replacement leads to a new member id. */
  get replacements(): number {
    return this.#replacements;
  }

  /**
   * Whether the disk was lost, corrupted or restored from an old copy. Its member may then fail, but not the cluster.
   */
  get isCorrupt(): boolean {
    return this.#isCorrupt;
  }

  /** Whether the disk was restored from an old copy. */
  get wasRestored(): boolean {
    return this.#restoreVolume;
  }

  /** Simulates the death of the process. The page cache survives. */
  kill(): void {
    this.#disk.kill();
  }

  /** An arbitrary part of the unsynced data is lost. */
  losePower(): void {
    this.#disk.losePower();
  }

  /** Replaces the disk with an empty one. */
  lose(): void {
    this.#replacements += 1;
    this.#isCorrupt = true;
    this.#disk = this.#make();
  }

  /** Marks the disk as corrupt, and returns its files so that a fault can change them directly. */
  tamper(): SimulatedDisk {
    this.#isCorrupt = true;
    return this.#disk;
  }

  /** A copy of the current files, on a simulated disk without latency. */
  clone(): SimulatedDisk {
    return this.#disk.clone();
  }

  /** Replaces the files with a copy of these. No process may run. */
  mount(files: SimulatedDisk): void {
    this.#disk = this.copy(files);
  }

  /** A copy of the disk as it is now. */
  copy(files = this.#disk): SimulatedDisk {
    const copy = this.#make();
    for (const path of files.paths()) copy.plant(path, files.contents(path));
    return copy;
  }

  /** Replaces the contents with those of an earlier copy. */
  restoreVolume(copy: SimulatedDisk): void {
    this.#isCorrupt = true;
    this.#restoreVolume = true;
    this.#disk = copy;
  }

  /** The next sync fails, once. */
  failSync(): void {
    this.#failNextSync = true;
  }

  /** The disk works again: outstanding calls now complete soon. */
  recover(): void {
    const { world } = this.#deps;
    for (const [end, atMs] of this.#sleeping) if (atMs > world.nowMs + USUAL_MS) world.after(USUAL_MS, end);
  }

  /** While the disk is full, no file can grow. */
  set full(full: boolean) {
    this.#disk.capacityBytes = full ? this.#disk.usedBytes : Infinity;
  }

  /** Corrupts something on the disk. */
  corrupt(inUse = false): void {
    if (corruptSomething(this.#disk, this.#random, inUse)) this.#isCorrupt = true;
  }

  #fails(kind: string): boolean {
    if (kind !== "datasync" || !this.#failNextSync) return false;
    this.#failNextSync = false;
    return true;
  }

  /** Returns whether the call has to wait. If so, `proceed` runs when the wait is over. */
  #waits(isSync: boolean, proceed: () => void): boolean {
    if (isSync) {
      this.#sync(proceed);
      return true;
    }
    const ms = this.#deps.callMs();
    if (ms > 0) this.sleep(ms, proceed);
    else if (this.#deps.pause.paused) this.#onceAwake(proceed);
    else return false;
    return true;
  }

  #sync(proceed: () => void): void {
    const ms = this.#deps.syncMs();
    if (ms === Infinity) this.#deps.world.after(HUNG_LOOK_MS, () => this.#sync(proceed));
    else this.sleep(ms, proceed);
  }

  /** Calls `proceed` after `ms`, or sooner if the disk recovers, but not during a pause. */
  sleep(ms: number, proceed: () => void): void {
    const { world } = this.#deps;
    const end = (): void => {
      if (this.#sleeping.delete(end)) this.#onceAwake(proceed);
    };
    this.#sleeping.set(end, world.nowMs + ms);
    world.after(ms, end);
  }

  /** Calls `proceed` once the process is not paused, and has the simulator run any promises that it settles. */
  #onceAwake(proceed: () => void): void {
    const { pause, world } = this.#deps;
    if (pause.paused) return pause.waitFor(() => this.#onceAwake(proceed));
    world.expectPromises();
    proceed();
  }
}
