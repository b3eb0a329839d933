import { dirname } from "node:path";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { DurableWriter } from "../../engine/storage/interface.ts";
import { twoStepWriter } from "../../engine/storage/disk/two-step-writer.ts";
import type { FileHandle, FileSystem, OpenMode } from "../../engine/storage/interface.ts";
import { SeededRandom } from "../scenario/seeded-random.ts";
import { SimulatedFile } from "./simulated-file.ts";

export type OperationKind =
  | "open"
  | "write"
  | "read"
  | "datasync"
  | "close"
  | "rename"
  | "remove"
  | "syncDirectory"
  | "list"
  | "readFile"
  | "truncate"
  | "size";

export interface Operation {
  readonly kind: OperationKind;
  readonly path: string;
}

type Names = Map<string, SimulatedFile>;
type NameChange = { readonly directory: string; readonly apply: (names: Names) => void };
type Matcher = (operation: Operation) => boolean;

/** An open file stays valid even if it is renamed or removed. */
interface OpenFile extends FileHandle {
  readonly path: string;
  readonly file: SimulatedFile;
}

/** A disk call made by a process. It completes exactly once, or never if the process dies first. */
interface Call<T> {
  readonly process: number;
  readonly operation: Operation;
  act(): T;
  /** Applies the partial effect of a call that fails, or during which the process crashes. */
  broken?(crash: boolean): void;
  resolve(value: T): void;
  reject(error: unknown): void;
}

const AT_ONCE = Promise.resolve();

/**
 * An in-memory disk with three levels of durability. Data in the process is lost when the process dies. Any part of the
 * page cache can be lost in a power failure. Synced data survives. Calls made by a killed process never return.
 */
export class SimulatedDisk {
  /** Every call in order, recorded while `traced` is set. */
  readonly trace: Operation[] = [];
  traced = true;
  /** Matching syncs succeed without doing anything. */
  ignoreSync: Matcher = () => false;
  /** Matching calls fail with `failCode`. */
  fail: Matcher = () => false;
  failCode: "EIO" | "EROFS" = "EIO";
  /** Writes that would make the files longer than this, in total, fail with ENOSPC. */
  capacityBytes = Number.POSITIVE_INFINITY;
  /** Returns whether the call has to wait. If so, `proceed` is called when the wait is over. */
  latency: (operation: Operation, proceed: () => void) => boolean = () => false;
  /** Called for each disk call that returns a promise, so that the simulator knows to run promise callbacks. */
  promises: () => void = () => {};

  readonly #random: SeededRandom;
  readonly #locked = new Set<string>();
  #names: Names = new Map();
  #durableNames: Names = new Map();
  #changes: NameChange[] = [];
  #process = 0;
  /** Outstanding calls of the current process. */
  #underWay = 0;
  #callsLeft = Number.POSITIVE_INFINITY;
  #onCrash: () => void = () => {};
  #holds: { readonly matches: Matcher; readonly reached: () => void; readonly released: Promise<void> }[] = [];

  constructor(seed = 1) {
    this.#random = new SeededRandom(seed);
  }

  /** Kills the process during its `calls`-th call from now. Resolves when that has happened. */
  crashAfter(calls: number): Promise<void> {
    this.#callsLeft = calls;
    return new Promise((resolve) => (this.#onCrash = resolve));
  }

  /** Kills the process. The page cache survives. */
  kill(): void {
    this.#process += 1;
    this.#underWay = 0;
    this.#callsLeft = Number.POSITIVE_INFINITY;
    this.#locked.clear();
    this.#holds = [];
  }

  /** The computer loses power: any subset of the unsynced data is lost. */
  losePower(probability = [0, 0.5, 0.9, 1][this.#random.integer(0, 3)] as number): void {
    this.kill();
    for (const change of this.#changes) if (this.#random.chance(probability)) change.apply(this.#durableNames);
    this.#changes = [];
    this.#names = new Map(this.#durableNames);
    for (const file of new Set(this.#names.values())) file.losePower(this.#random, probability);
  }

  /** Makes the next matching call wait until it is released. */
  hold(matches: Matcher): { readonly reached: Promise<void>; readonly release: () => void } {
    let release = (): void => {};
    let reach = (): void => {};
    const released = new Promise<void>((resolve) => (release = resolve));
    const reached = new Promise<void>((resolve) => (reach = resolve));
    this.#holds.push({ matches, reached: reach, released });
    return { reached, release };
  }

  count(matches: Matcher): number {
    return this.trace.filter(matches).length;
  }

  paths(): string[] {
    return [...this.#names.keys()].sort();
  }

  contents(path: string): Uint8Array {
    const file = this.#names.get(path);
    if (file === undefined) throw new Error(`no file ${path}`);
    return file.read();
  }

  /** Puts a synced file on the disk, bypassing the process. */
  plant(path: string, bytes: Uint8Array): void {
    const file = new SimulatedFile();
    file.write(bytes, 0);
    file.sync();
    this.#names.set(path, file);
    this.#durableNames.set(path, file);
  }

  get usedBytes(): number {
    return [...new Set(this.#names.values())].reduce((sum, file) => sum + file.length, 0);
  }

  #requireRoom(growth: number): void {
    if (growth <= 0 || this.capacityBytes === Number.POSITIVE_INFINITY || this.usedBytes + growth <= this.capacityBytes)
      return;
    throw Object.assign(new Error("ENOSPC: no space left on device"), { code: "ENOSPC" });
  }

  /** Overwrites bytes of a file, bypassing the process. */
  corrupt(path: string, bytes: Uint8Array, position: number): void {
    this.#names.get(path)?.corrupt(bytes, position);
  }

  /** Another disk with the same contents, all of it synced. */
  clone(): SimulatedDisk {
    const copy = new SimulatedDisk();
    for (const path of this.paths()) copy.plant(path, this.contents(path));
    return copy;
  }

  /** The disk as seen by a new process. */
  fileSystem(): FileSystem {
    const process = this.#process;
    const call = <T>(kind: OperationKind, path: string, act: () => T): Promise<T> =>
      this.#call(process, { kind, path }, act);
    return {
      makeDirectory: async () => {},
      list: (path) => call("list", path, () => [...new Set(this.#below(path).map((name) => name.replace(/\/.*/, "")))]),
      readFile: (path) => call("readFile", path, () => this.#names.get(path)?.read() ?? null),
      open: (path, mode) => call("open", path, () => this.#handle(process, path, this.#open(path, mode))),
      rename: (from, to) => call("rename", from, () => this.#rename(from, to)),
      remove: (path) => call("remove", path, () => this.#remove(path)),
      syncDirectory: (path) => call("syncDirectory", path, () => this.#syncDirectory(path)),
      durableWriter: () => this.#durableWriter(process),
      lock: async (path) => {
        if (this.#locked.has(path)) throw new SynodError("SYNOD_ERR_DIRECTORY_LOCKED");
        this.#locked.add(path);
        return async () => void (process === this.#process && this.#locked.delete(path));
      },
    };
  }

  #call<T>(process: number, operation: Operation, act: () => T, broken?: (crash: boolean) => void): Promise<T> {
    this.promises();
    return new Promise((resolve, reject) =>
      this.#begin({ process, operation, act, resolve, reject, ...(broken && { broken }) }),
    );
  }

  #begin<T>(call: Call<T>): void {
    if (call.process !== this.#process || this.#callsLeft <= 0) return;
    if (this.traced) this.trace.push(call.operation);
    this.#callsLeft -= 1;
    if (this.#callsLeft <= 0) {
      call.broken?.(true);
      return this.#onCrash();
    }
    this.#underWay += 1;
    if (this.#holds.length > 0) void this.#hold(call.operation).then(() => this.#wait(call));
    else this.#wait(call);
  }

  /** Delays a disk call by its latency and a few random steps, so that concurrent calls can overtake each other. */
  #wait<T>(call: Call<T>): void {
    const proceed = (waited: boolean): void => {
      const turns = this.#random.integer(1, 3);
      this.#takeTurns(call, waited && this.#underWay === 1 ? 0 : turns);
    };
    if (!this.latency(call.operation, () => proceed(true))) proceed(false);
  }

  #takeTurns<T>(call: Call<T>, turns: number): void {
    if (turns === 0) this.#end(call);
    else void AT_ONCE.then(() => this.#takeTurns(call, turns - 1));
  }

  #end<T>({ process, operation, act, broken, resolve, reject }: Call<T>): void {
    if (process !== this.#process || this.#callsLeft <= 0) return;
    this.#underWay -= 1;
    if (this.fail(operation)) {
      broken?.(false);
      return reject(Object.assign(new Error(`${this.failCode}: the disk fails`), { code: this.failCode }));
    }
    let value: T;
    try {
      value = act();
    } catch (error) {
      return reject(error);
    }
    resolve(value);
  }

  async #hold(operation: Operation): Promise<void> {
    const held = this.#holds.findIndex(({ matches }) => matches(operation));
    const hold = held === -1 ? undefined : this.#holds.splice(held, 1)[0];
    hold?.reached();
    await hold?.released;
  }

  #open(path: string, mode: OpenMode): SimulatedFile {
    const existing = this.#names.get(path);
    if (mode !== "create") {
      if (existing === undefined) throw Object.assign(new Error(`ENOENT: ${path}`), { code: "ENOENT" });
      return existing;
    }
    if (existing !== undefined) throw Object.assign(new Error(`EEXIST: ${path}`), { code: "EEXIST" });
    const file = new SimulatedFile();
    this.#change(path, (names) => names.set(path, file));
    return file;
  }

  /** The relative paths of all files below a directory. A directory exists only while it has some. */
  #below(directory: string): string[] {
    return this.paths().flatMap((path) => (path.startsWith(`${directory}/`) ? path.slice(directory.length + 1) : []));
  }

  #rename(from: string, to: string): void {
    const ends = this.#names.has(from) ? [""] : this.#below(from).map((name) => `/${name}`);
    const moved = ends.map((end) => ({ end, file: this.#names.get(from + end) as SimulatedFile }));
    if (moved.length === 0) throw Object.assign(new Error(`ENOENT: ${from}`), { code: "ENOENT" });
    this.#change(from, (names) => {
      for (const { end, file } of moved) {
        names.delete(from + end);
        names.set(to + end, file);
      }
    });
  }

  #remove(path: string): void {
    if (this.#names.has(path)) this.#change(path, (names) => names.delete(path));
  }

  #change(path: string, apply: (names: Names) => void): void {
    apply(this.#names);
    this.#changes.push({ directory: dirname(path), apply });
  }

  #syncDirectory(directory: string): void {
    if (this.ignoreSync({ kind: "syncDirectory", path: directory })) return;
    for (const change of this.#changes) if (change.directory === directory) change.apply(this.#durableNames);
    this.#changes = this.#changes.filter((change) => change.directory !== directory);
  }

  #handle(process: number, path: string, file: SimulatedFile): OpenFile {
    const call = <T>(kind: OperationKind, act: () => T, broken?: (crash: boolean) => void): Promise<T> =>
      this.#call(process, { kind, path }, act, broken);
    const handle: OpenFile = {
      path,
      file,
      write: (bytes, position) =>
        call(
          "write",
          () => this.#write(file, bytes, position),
          () => this.#writePart(file, bytes, position),
        ),
      read: (position, length) => call("read", () => file.read(position, position + length)),
      truncate: (size) => call("truncate", () => file.truncate(size)),
      size: () => call("size", () => file.length),
      datasync: () =>
        call(
          "datasync",
          () => this.#sync(handle),
          (crash) => crash || file.failSync(),
        ),
      close: () => call("close", () => {}),
    };
    return handle;
  }

  /** Writes and syncs WAL batches. This is the simulator's hottest disk path, so it uses callbacks, not promises. */
  #durableWriter(process: number): DurableWriter {
    return {
      write: (handle, bytes, position, onDone) => {
        if (!isOpenFile(handle)) return twoStepWriter.write(handle, bytes, position, onDone);
        const { path, file } = handle;
        this.#begin({
          process,
          operation: { kind: "write", path },
          reject: onDone,
          act: () => this.#write(file, bytes, position),
          broken: () => this.#writePart(file, bytes, position),
          resolve: () =>
            this.#begin({
              process,
              operation: { kind: "datasync", path },
              reject: onDone,
              act: () => this.#sync(handle),
              broken: (crash) => crash || file.failSync(),
              resolve: () => onDone(null),
            }),
        });
      },
      close: async () => {},
    };
  }

  #write(file: SimulatedFile, bytes: Uint8Array, position: number): void {
    this.#requireRoom(position + bytes.length - file.length);
    file.write(bytes, position);
  }

  #writePart(file: SimulatedFile, bytes: Uint8Array, position: number): void {
    const sectors = this.#random.integer(0, Math.ceil(bytes.length / 512));
    file.write(bytes.subarray(0, sectors * 512), position);
  }

  #sync({ path, file }: OpenFile): void {
    if (!this.ignoreSync({ kind: "datasync", path })) file.sync();
  }
}

function isOpenFile(handle: FileHandle): handle is OpenFile {
  return "file" in handle && handle.file instanceof SimulatedFile;
}
