import protobuf, { type Type } from "protobufjs";
import { AUTH } from "./auth.ts";
import { CLUSTER } from "./cluster.ts";
import { CONCURRENCY } from "./concurrency.ts";
import { KV } from "./kv.ts";
import { LEASE } from "./lease.ts";
import { MAINTENANCE } from "./maintenance.ts";
import { WATCH } from "./watch.ts";

/**
 * The messages of etcd's API. Only the numbers and names of fields appear on the wire, so messages of the same shape
 * share a type. The members of a `oneof` are plain fields here: they have the same bytes, and decode faster.
 */
const PARTS = [KV, WATCH, LEASE, CLUSTER, MAINTENANCE, CONCURRENCY, AUTH];

const { root } = protobuf.parse(`syntax = "proto3"; ${PARTS.join("")}`, { keepCase: true });

// Give each `bytes` field an empty default. Otherwise protobufjs decodes a missing one as a plain array.
for (const type of root.nestedArray) {
  if (!(type instanceof protobuf.Type)) continue;
  for (const field of type.fieldsArray) if (field.bytes && !field.repeated) field.setOption("default", "");
}
root.resolveAll();

/** The type with this name. Throws if there is none. */
export function messageType(name: string): Type {
  return root.lookupType(name);
}

export function encode(type: Type, message: object): Uint8Array {
  return type.encode(message).finish();
}
