import type { LockGuard } from "../../api/conditional-write.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { printableJson, showBytes } from "../../base/text/printable.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { inBatches } from "../export/import-batches.ts";
import { sideBySide } from "./difference.ts";
import { type KeyState, readKeys } from "./key-file.ts";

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

/**
 * Gives the replaced keys their past values, and yields the number of keys in each transaction. Throws
 * `SYNOD_ERR_PRECONDITION` at a key that changed after the preview.
 */
export async function* writeBack(
  client: RawClient,
  files: RevertFiles,
  options: { readonly guards: readonly LockGuard[]; readonly signal: AbortSignal },
): AsyncGenerator<number, void> {
  for (const pass of PASSES) {
    for await (const batch of inBatches(writesOf(files, pass))) {
      options.signal.throwIfAborted();
      const request = {
        if: batch.map(({ key, modRevision = 0 }) => ({ key, modRevision })),
        then: batch.map(({ key, value }) => (value === undefined ? { delete: key } : { put: key, value })),
      };
      const { succeeded } = await client.transaction(request, { guards: options.guards });
      if (!succeeded) throw await conflictIn(client, batch);
      yield batch.length;
    }
  }
}

/** Yields the writes of one pass. Each has the key's past value, and the mod revision that the key must still have. */
async function* writesOf(files: RevertFiles, pass: (typeof PASSES)[number]): AsyncGenerator<KeyState, void> {
  for await (const { key, now, past } of sideBySide(readKeys(files.replaced), readKeys(files.past))) {
    if (now === null) continue;
    const value = past?.value;
    const effect = value === undefined ? "delete" : value.length < (now.value?.length ?? 0) ? "shrink" : "grow";
    if (effect === pass) yield { key, modRevision: now.modRevision ?? 0, ...(value && { value }) };
  }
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
