import type { LockGuard } from "../../api/conditional-write.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { printableJson, showBytes } from "../../base/text/printable.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { compareKeys } from "../../store/key-range.ts";
import { inBatches } from "../export/import-batches.ts";
import { sideBySide } from "./difference.ts";
import { type Keys, type KeyState, readKeys, saveKeys } from "./key-file.ts";

/**
 * The order of a revert's writes. Those that free space come first, so if the result fits into the storage quota, every
 * step does. A full cluster still accepts deletes.
 */
const PASSES = ["delete", "shrink", "grow"] as const;

export interface RevertFiles {
  /** The path of the file with the keys at the revision to revert to. */
  readonly past: string;
  /** The path of the file with the keys to overwrite, in the state in which the preview found them. */
  readonly replaced: string;
}

/** A place in the order of a revert's writes. */
interface Position {
  readonly pass: number;
  readonly key: Uint8Array;
}

/** Gives the replaced keys their past values. */
export class WriteBack {
  /** The number of keys that are known to be written. */
  written = 0;
  readonly #files: RevertFiles;
  /** The last key that may have been written. */
  #reached: Position = { pass: -1, key: new Uint8Array() };

  constructor(files: RevertFiles) {
    this.#files = files;
  }

  /** Throws `SYNOD_ERR_PRECONDITION` at a key that changed after the preview. */
  async run(client: RawClient, guards: readonly LockGuard[], signal: AbortSignal, report: () => void): Promise<void> {
    for (const pass of PASSES.keys()) {
      for await (const batch of inBatches(this.#writesOf(pass))) {
        signal.throwIfAborted();
        const request = {
          if: batch.map(({ key, modRevision = 0 }) => ({ key, modRevision })),
          then: batch.map(({ key, value }) => (value === undefined ? { delete: key } : { put: key, value })),
        };
        const before = this.#reached;
        this.#reached = { pass, key: (batch.at(-1) as KeyState).key };
        try {
          if (!(await client.transaction(request, { guards })).succeeded) throw await conflictIn(client, batch);
        } catch (error) {
          if (error instanceof SynodError && !error.kind.outcomeUnknown) this.#reached = before;
          throw error;
        }
        this.written += batch.length;
        report();
      }
    }
  }

  /** Drops the keys that a stopped `run` has not reached from the file for `--undo`, which must leave them alone. */
  forgetUnreached(): Promise<void> {
    return saveKeys(this.#files.replaced, this.#reachedKeys());
  }

  async *#reachedKeys(): Keys {
    const { pass, key } = this.#reached;
    const all = this.#sides();
    let next = await all.next();
    for (; next.done !== true; next = await all.next()) {
      const { now, past } = next.value;
      if (now !== null && (passOf(now, past) - pass || compareKeys(now.key, key)) <= 0) yield now;
    }
    return next.value.now;
  }

  /** Yields the writes of one pass. Each has the key's past value, and the mod revision that the key must still have. */
  async *#writesOf(pass: number): AsyncGenerator<KeyState, void> {
    for await (const { key, now, past } of this.#sides())
      if (now !== null && passOf(now, past) === pass)
        yield { key, modRevision: now.modRevision ?? 0, ...(past?.value && { value: past.value }) };
  }

  #sides(): ReturnType<typeof sideBySide> {
    return sideBySide(readKeys(this.#files.replaced), readKeys(this.#files.past));
  }
}

function passOf(now: KeyState, past: KeyState | null): number {
  const length = past?.value?.length;
  return PASSES.indexOf(length === undefined ? "delete" : length < (now.value?.length ?? 0) ? "shrink" : "grow");
}

async function conflictIn(client: RawClient, batch: readonly KeyState[]): Promise<SynodError> {
  const advice = "after the preview. If a program keeps writing it, stop that program or use --only-deleted.";
  for (const { key, modRevision } of batch) {
    const found = await client.get(key);
    if ((found?.modRevision ?? 0) === modRevision) continue;
    const verb = found === null ? "deleted" : modRevision === 0 ? "created" : "changed";
    return new SynodError("SYNOD_ERR_PRECONDITION", `Somebody ${verb} ${printableJson(showBytes(key))} ${advice}`);
  }
  return new SynodError("SYNOD_ERR_PRECONDITION", `Somebody created and deleted a key ${advice}`);
}
