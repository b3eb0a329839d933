import { ByteReader } from "../base/codec/byte-reader.ts";
import type { ByteWriter } from "../base/codec/byte-writer.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { FrozenTable, StateTable } from "../engine/state/state-table.ts";
import { describe } from "./apply.ts";
import type { Machine } from "./machine.ts";
import { guarded, screened } from "./state/built-ins.ts";
import { Decoder } from "./state/encoding.ts";
import { badData, copy, isContainer, kindOf } from "./state/plain-data.ts";
import { type FrozenState, piecesOf, State, synchronously } from "./state/state.ts";

/** Callbacks for state changes and warnings. They run in the middle of a member's work, and must not throw. */
export interface MachineObserver {
  changed?(): void;
  warning?(error: SynodError): void;
}

const RECORD_KIND = 2;
/**
 * The types of snapshot record, stored in the second byte. `whole` means that the state follows in the built-in format,
 * and that any earlier output of `snapshots.save` is discarded.
 */
const RECORD = { fragment: 0, lastFragment: 1, whole: 2 };
/** Encoded data is split into fragments of this size, because one string can exceed the size of a snapshot record. */
const FRAGMENT_BYTES = 256 * 1024;

/** Holds the user's state, writes it to snapshots, and restores it from them. */
export class UserTable implements StateTable {
  readonly recordKind = RECORD_KIND;
  readonly size = 1;
  state: State;
  /** Whether the log has set the initial state. */
  started = false;
  /** The log time at which members compare their whole states; 0 if nothing has changed since they did. */
  compareAtMs = 0;
  logChecksum = 0;
  readonly #machine: Machine;
  readonly #observer: MachineObserver;
  readonly #version: () => number;
  #decoder = new Decoder();
  #fragments: Uint8Array[] = [];
  #isWhole = false;

  constructor(machine: Machine, observer: MachineObserver, version: () => number) {
    this.#machine = machine;
    this.#observer = observer;
    this.#version = version;
    this.state = new State(copy(machine.initial, ["initial"]));
  }

  freeze(): FrozenTable {
    const { size, started, compareAtMs, logChecksum } = this;
    const frozen = this.state.freeze();
    return {
      size,
      writeCounters: (writer) => void writer.u8(Number(started)).u53(compareAtMs).u32(logChecksum),
      writeRecords: (writer) => this.#write(writer, frozen),
      release: frozen.release,
    };
  }

  *#write(writer: ByteWriter, frozen: FrozenState): Generator<void> {
    const { snapshots } = this.#machine;
    try {
      if (snapshots) {
        const parts = guarded(() => synchronously(snapshots.save(frozen.draft()))[Symbol.iterator]());
        for (let part; !(part = guarded(() => parts.next())).done;)
          yield* writePieces(writer, piecesOf(copy(part.value, ["part"])));
        return;
      }
    } catch (cause) {
      // Fall back to the built-in format, because without snapshots the WAL would fill the disk.
      this.#observer.warning?.(failureOf("snapshots.save", cause, "This snapshot has the built-in format instead."));
    }
    writer.u32(2).u8(RECORD_KIND).u8(RECORD.whole);
    yield* writePieces(writer, frozen.pieces());
  }

  readCounters(reader: ByteReader): void {
    this.started = reader.boolean();
    this.compareAtMs = reader.u53();
    this.logChecksum = reader.u32();
  }

  readRecord(reader: ByteReader): void {
    const type = reader.u8();
    if (type === RECORD.whole) [this.#isWhole, this.#decoder] = [true, new Decoder()];
    else this.#fragments.push(reader.raw(reader.remaining).slice());
    if (type === RECORD.lastFragment) this.#decoder.read(new ByteReader(Buffer.concat(this.#fragments.splice(0))));
  }

  finishRestore(): void {
    const parts = this.#decoder.values.splice(0);
    this.state = this.#isWhole ? new State(parts[0], this.#decoder.weight) : this.#restore(parts);
    this.#observer.changed?.();
  }

  #restore(parts: unknown[]): State {
    try {
      const root = guarded(() => synchronously(this.#machine.snapshots?.restore(screened(parts), this.#version())));
      if (!isContainer(kindOf(root))) throw badData(["It"], "is missing, or returned no state");
      return new State(copy(root, ["state"]));
    } catch (cause) {
      throw failureOf("snapshots.restore", cause, "The data directory is intact. Fix the function, and start again.");
    }
  }
}

function* writePieces(writer: ByteWriter, pieces: Iterable<Uint8Array>): Generator<void> {
  for (const piece of pieces)
    for (let at = 0; at < piece.length; at += FRAGMENT_BYTES) {
      const fragment = piece.subarray(at, at + FRAGMENT_BYTES);
      const type = at + FRAGMENT_BYTES < piece.length ? RECORD.fragment : RECORD.lastFragment;
      writer.u32(2 + fragment.length).u8(RECORD_KIND);
      yield void writer.u8(type).raw(fragment);
    }
}

/** The warning for a user's function that threw where no call can fail for it, such as `snapshots.save`. */
export function failureOf(what: string, cause: unknown, advice: string): SynodError {
  const message = `${what} failed (${describe(cause).message}). ${advice}`;
  return Object.assign(new SynodError("SYNOD_ERR_CALLBACK", message), { cause });
}
