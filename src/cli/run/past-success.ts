import { hostname } from "node:os";
import type { SynodClient } from "../../client/client.ts";
import type { Lock } from "../../client/coordination/lock.ts";
import { SynodError } from "../../errors/synod-error.ts";

/** This key cannot collide with the lock's own keys, which all start with `name/`. */
function keyOf(name: string): string {
  return `${name}.done`;
}

/** Where and when a command under this lock last succeeded; null if that record has expired. */
export async function findSuccess(client: SynodClient, name: string): Promise<string | null> {
  const record = await client.get(keyOf(name));
  return record === null ? null : new TextDecoder().decode(record.value);
}

/** Records a success for a limited time. A lease expires the record, so the machines' clocks do not matter. */
export async function recordSuccess(client: SynodClient, lock: Lock, forMs: number): Promise<void> {
  try {
    const { id } = await client.grantLease({ ttlMs: forMs });
    const value = `on ${hostname()} at ${new Date().toISOString()}`;
    await client.put(keyOf(lock.name), value, { lease: id, guard: lock.guard });
  } catch (error) {
    const reason = error instanceof SynodError ? `${error.code}: ${error.message}` : String(error);
    process.stderr.write(
      `synod: the command succeeded, but this could not be recorded, so it may run again elsewhere. ${reason}\n`,
    );
  }
}
