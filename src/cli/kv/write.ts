import type { Command } from "commander";
import { leaseToText } from "../../api/lease-text.ts";
import { MAX_VALUE_BYTES } from "../../api/numbers.ts";
import type { LeaseId } from "../../api/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { writable } from "../../client/own-keys.ts";
import { clientEndpoints } from "../endpoint.ts";
import { count } from "../../base/text/printable.ts";
import { toMs } from "../../base/time/clock.ts";
import { callForJson, guardOf, keyPath, type WriteFlags } from "./calls.ts";
import { readAll, standardInput } from "./input.ts";
import { undoLine } from "./revert-line.ts";
import { sendTransaction } from "./transaction.ts";

interface KeyFlags extends WriteFlags {
  readonly prevRevision?: number;
  readonly lease?: LeaseId;
}

interface Written {
  readonly revision: number;
  readonly deleted?: number;
}

export async function put(
  key: string,
  value: string | undefined,
  flags: KeyFlags & { readonly ttl?: number },
): Promise<void> {
  writable(Buffer.from(key));
  const body = value === undefined || value === "-" ? await readValue() : Buffer.from(value);
  if (flags.ttl !== undefined) return print(await putWithTtl(key, body, toMs(flags.ttl), flags), flags);
  print(await callForJson(flags, { method: "PUT", path: keyPath(key), query: queryOf(flags), body }), flags);
}

async function putWithTtl(key: string, value: Buffer, ttlMs: number, flags: KeyFlags): Promise<Written> {
  const { endpoint, prevRevision } = flags;
  const guard = guardOf(flags);
  // Only this kind of write needs the client, which takes long to load.
  const { connect } = await import("../connect.ts");
  await using client = connect(clientEndpoints(endpoint));
  const writer = guard === null ? client : client.fenced(guard);
  return await writer.bytes().put(key, value, prevRevision === undefined ? { ttlMs } : { ttlMs, prevRevision });
}

async function readValue(): Promise<Buffer<ArrayBuffer>> {
  const input = standardInput("the value", 'To write an empty value, give it as an argument: synod kv put KEY ""');
  const value = await readAll(input, MAX_VALUE_BYTES);
  if (value === null) throw new SynodError("SYNOD_ERR_VALUE_TOO_LARGE");
  return value;
}

export async function del(key: string, flags: KeyFlags & { readonly prefix?: true }, command: Command): Promise<void> {
  if (flags.prefix === true) return await deletePrefix(key, flags, command);
  const written = await callForJson<Written>(flags, { method: "DELETE", path: keyPath(key), query: queryOf(flags) });
  print(written, flags, written.deleted === 0 ? " (the key did not exist)" : "");
}

async function deletePrefix(prefix: string, flags: WriteFlags, command: Command): Promise<void> {
  const { results } = await sendTransaction({ then: [{ delete: { prefix } }] }, flags);
  const { revision, deleted } = results[0] as Required<Written>;
  print({ revision, deleted }, flags, ` (deleted ${count(deleted, "key")})`);
  if (deleted === 0 || flags.json === true) return;
  process.stderr.write(
    `To undo this: ${undoLine(command, prefix, "--revision", String(revision - 1), "--only-deleted")}\n`,
  );
}

function queryOf({
  prevRevision,
  lockKey,
  fencingToken,
  lease,
}: KeyFlags): Record<string, string | number | undefined> {
  return { prevRevision, lockKey, fencingToken, lease: lease === undefined ? lease : leaseToText(lease) };
}

function print(written: Written, { json }: WriteFlags, note = ""): void {
  process.stdout.write(json === true ? `${JSON.stringify(written)}\n` : `revision ${written.revision}${note}\n`);
}
