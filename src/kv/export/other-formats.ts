// The exports of Consul and etcd, which `synod kv import` takes too.
import { keyOf, valueOf } from "../../api/bytes.ts";
import { decodeBase64 } from "../../base/input/base64.ts";
import {
  anything,
  badRequest,
  type Check,
  isPlainObject,
  listOf,
  mapped,
  object,
  text,
  wrong,
} from "../../base/input/checks.ts";

export interface OtherPair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The key is on a granted lease, so it belongs to a running process. */
  readonly leased?: boolean;
  /** The key comes from Consul, and had flags, a namespace or a partition there. */
  readonly hasExtras?: boolean;
  /** Consul's console makes such an empty key for each directory. It cannot be a file, and has no use here. */
  readonly isDirectory?: boolean;
}

const base64 = mapped(text, (encoded, path) => {
  const bytes = decodeBase64(encoded);
  if (bytes === null) throw wrong(path, "must be base64");
  return bytes;
});

const consulEntry = object<{ key: string; value: Buffer; flags: unknown; namespace: unknown; partition: unknown }>(
  { key: text, value: base64, flags: anything, namespace: anything, partition: anything },
  ["key", "value", "flags"],
);

const consulExport: Check<OtherPair[]> = listOf(
  mapped(consulEntry, ({ key, value, flags, namespace, partition }) => ({
    key: keyOf(key),
    value: valueOf(value),
    hasExtras: flags !== 0 || [namespace, partition].some((name) => name && name !== "default"),
    isDirectory: key.endsWith("/") && value.length === 0,
  })),
);

const etcdEntry = object<{ key: Buffer; value?: Buffer; [other: string]: unknown }>(
  { key: base64, value: base64, lease: anything, create_revision: anything, mod_revision: anything, version: anything },
  ["key"],
);

function etcdExport({ kvs = [], more }: Readonly<Record<string, unknown>>): OtherPair[] {
  if (more === true) throw badRequest("It is incomplete: etcd had more keys. Run `etcdctl get` without --limit.");
  const entries = listOf(etcdEntry)(kvs, "kvs");
  // Detect `--keys-only` by the absence of all values. One entry without a value proves nothing, because etcd also
  // omits empty values.
  if (entries.length > 0 && !entries.some((entry) => "value" in entry))
    throw badRequest(
      "No key has a value. Run `etcdctl get` without --keys-only. If all values are empty, add a key that has one.",
    );
  return entries.map(({ key, value = Buffer.of(), lease = 0 }) => ({
    key: keyOf(key),
    value: valueOf(value),
    leased: Number(lease) !== 0,
  }));
}

/** The keys in the JSON of `consul kv export` or `etcdctl get -w json`. Null for any other document. */
export function pairsOfOthers(document: unknown): OtherPair[] | null {
  if (isPlainObject(document)) return "header" in document || "kvs" in document ? etcdExport(document) : null;
  const [first] = document as unknown[];
  return first === undefined || (isPlainObject(first) && "flags" in first) ? consulExport(document, "list") : null;
}
