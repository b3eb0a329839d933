import protobuf, { type Type } from "protobufjs";
import { LIMITS } from "../../base/errors/limits.ts";
import { etcdError } from "./errors.ts";

// A request of a million empty operations is small on the wire. Decoding it would take seconds and hundreds of
// megabytes, so these checks come first (rule 26, bounded work).

/** The largest valid transaction has fewer fields than this. */
const MAX_FIELDS = LIMITS.etcdFields.value;
const LENGTH_DELIMITED = 2;

/** Throws an `EtcdError` if a protobuf message has too many fields. May throw another error if it is malformed. */
export function checkProtobufFields(type: Type, bytes: Uint8Array): void {
  if (bytes.length <= MAX_FIELDS) return;
  const messages = [{ type, bytes }];
  let fields = 0;
  for (const message of messages) {
    const reader = protobuf.Reader.create(message.bytes);
    while (reader.pos < reader.len) {
      const tag = reader.uint32();
      const nested = (tag & 7) === LENGTH_DELIMITED && message.type.fieldsById[tag >>> 3]?.resolvedType;
      if (nested instanceof protobuf.Type) messages.push({ type: nested, bytes: reader.bytes() });
      // A packed list has up to one number for each byte.
      else if (nested instanceof protobuf.Enum) fields += reader.bytes().length;
      else reader.skipType(tag & 7);
      if (++fields > MAX_FIELDS) throw tooManyFields(type);
    }
  }
}

/** Throws an `EtcdError` if a JSON text has too many values. Long strings are base64, so they add no values. */
export function checkJsonFields(type: Type, text: string): void {
  if (text.length > MAX_FIELDS && text.split(/[,[{]/, MAX_FIELDS + 1).length > MAX_FIELDS) throw tooManyFields(type);
}

function tooManyFields({ name }: Type): Error {
  return etcdError(name === "TxnRequest" ? "too many operations in txn request" : "request is too large");
}
