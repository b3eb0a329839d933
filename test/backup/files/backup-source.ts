import { type BackupFacts, backupBytes } from "../../../src/api/backup-format.ts";
import { Machine, put } from "../../store/helpers.ts";
import { serve } from "../../support/serve.ts";
import { factsOf } from "./facts.ts";

/** A backup of about 3 MB with four keys. One of them is `treasure`. */
export function sampleBackup(more: Partial<BackupFacts> = {}): Buffer {
  const machine = new Machine();
  machine.apply(put("treasure", "gold"));
  for (const key of ["a", "b", "c"]) machine.apply(put(key, key.repeat(1_000_000)));
  const { state } = machine;
  const parts = backupBytes({ ...factsOf(state), ...more }, state.snapshot().chunks());
  return Buffer.concat(Array.from(parts, (part) => Buffer.from(part)));
}

/** Serves a backup like a member, and returns the flags to get it. With `stallAt`, sends only that many bytes. */
export async function serveBackup(bytes: Buffer, stallAt?: number): Promise<string[]> {
  const url = await serve((_, response) => {
    if (stallAt === undefined) response.end(bytes);
    else response.write(bytes.subarray(0, stallAt));
  });
  return ["--endpoint", url];
}
