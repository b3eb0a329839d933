import protobuf, { type Type } from "protobufjs";
import { atLimit } from "../base/limit-reached.ts";
import { LIMITS } from "../base/limits.ts";
import { etcdError } from "./errors.ts";

// A request of a million empty operations is small on the wire. Decoding it would take seconds and hundreds of
// megabytes, so these checks come first (rule 26, bounded work).

const LENGTH_DELIMITED = 2;

/** Throws an `EtcdError` if a protobuf message has too many fields. May throw another error if it is malformed. */
export function checkProtobufFields(type: Type, bytes: Uint8Array, maxFields = LIMITS.etcdFields.value): void {
  if (bytes.length <= maxFields) return;
  const messages = [{ type, bytes }];
  let fields = 0;
  for (const message of messages) {
    const reader = protobuf.Reader.create(message.bytes);
    while (reader.pos < reader.len) {
      const tag = reader.uint32();
      const nested = (tag & 7) === LENGTH_DELIMITED && message.type.fieldsById[tag >>> 3]?.resolvedType;
      if (nested instanceof protobuf.Type) messages.push({ type: nested, bytes: reader.bytes() });
      // Count each byte of a packed list of enums as a field, because each byte can be one value.
      else if (nested instanceof protobuf.Enum) fields += reader.bytes().length;
      else reader.skipType(tag & 7);
      if (++fields > maxFields) throw tooManyFields(type);
    }
  }
}

/** Throws an `EtcdError` if a JSON text has too many values. Long strings are base64, so they add no values. */
export function checkJsonFields(type: Type, text: string, maxFields = LIMITS.etcdFields.value): void {
  if (text.length <= maxFields) return;
  // Count values by the character before each. `split` could take half a second for a long text.
  const beforeValue = /[,[{]/g;
  for (let values = 1; beforeValue.test(text);) if (++values > maxFields) throw tooManyFields(type);
}

function tooManyFields({ name }: Type): Error {
  return atLimit(
    "etcdFields",
    etcdError(name === "TxnRequest" ? "too many operations in txn request" : "request is too large"),
  );
}
