import type { Command } from "commander";
import { keyOf } from "../../api/bytes.ts";
import { MAX_VALUE_BYTES, ttl as checkTtl } from "../../api/numbers.ts";
import type { LeaseId } from "../../api/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { writable } from "../../client/own-keys.ts";
import { NO_LEASE } from "../../store/records.ts";
import { connectRaw } from "../connect.ts";
import { wordsAfterSeparator } from "../double-dash.ts";
import { count } from "../../base/text/printable.ts";
import { toMs } from "../../base/time/clock.ts";
import { clusterOf, type WriteFlags, writeOptionsOf } from "./calls.ts";
import { readAll, standardInput } from "./input.ts";
import { undoLine } from "./revert-line.ts";

interface Written {
  readonly revision: number;
  readonly deleted?: number;
}

export async function put(
  name: string,
  text: string | undefined,
  flags: WriteFlags & { readonly ttl?: number; readonly lease?: LeaseId },
  command: Command,
): Promise<void> {
  const { endpoint, ttl, lease = NO_LEASE } = flags;
  const [key, options] = [writable(keyOf(name)), writeOptionsOf(flags)];
  const readsInput = text === undefined || (text === "-" && wordsAfterSeparator(command).length === 0);
  const value = readsInput ? await readValue() : Buffer.from(text);
  const ttlMs = ttl === undefined ? undefined : checkTtl(toMs(ttl), "--ttl in milliseconds");
  await using raw = connectRaw(endpoint);
  print(await raw.writeKey({ type: "put", key, value, lease, ttlMs }, options), flags);
}

async function readValue(): Promise<Buffer<ArrayBuffer>> {
  const input = standardInput("the value", 'To write an empty value, give it as an argument: synod kv put KEY ""');
  const value = await readAll(input, MAX_VALUE_BYTES);
  if (value === null) throw new SynodError("SYNOD_ERR_VALUE_TOO_LARGE");
  return value;
}

export async function del(
  key: string,
  flags: WriteFlags & { readonly prefix?: true },
  command: Command,
): Promise<void> {
  if (flags.prefix === true) return await deletePrefix(key, flags, command);
  await using raw = connectRaw(flags.endpoint);
  const written = await raw.writeKey({ type: "delete", key: keyOf(key) }, writeOptionsOf(flags));
  print(written, flags, written.deleted === 0 ? " (the key did not exist)" : "");
}

async function deletePrefix(prefix: string, flags: WriteFlags, command: Command): Promise<void> {
  await using raw = connectRaw(flags.endpoint);
  const { sendTransaction } = await import("./transaction.ts");
  const { results } = await sendTransaction(raw, { then: [{ delete: { prefix } }] }, flags);
  const { revision, deleted } = results[0] as Required<Written>;
  print({ revision, deleted }, flags, ` (deleted ${count(deleted, "key")})`);
  if (deleted === 0 || flags.json === true) return;
  // Add --if-cluster, because the revision means another state in any other cluster. Failing to get the id is no error,
  // because the delete has succeeded.
  const point = ["--revision", String(revision - 1), "--if-cluster", await clusterOf(raw).catch(() => "ID")];
  process.stderr.write(
    `To undo this for the keys without a lease or TTL: ${undoLine(command, prefix, ...point, "--only-deleted")}\n` +
      "That works only until the history is compacted, which may be at once if memory or disk space is short.\n",
  );
}

function print(written: Written, { json }: WriteFlags, note = ""): void {
  process.stdout.write(json === true ? `${JSON.stringify(written)}\n` : `revision ${written.revision}${note}\n`);
}
