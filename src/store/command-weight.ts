import { DecodeError } from "../base/codec/byte-reader.ts";
import { weightOfSize } from "../engine/state/weight.ts";
import { COMMANDS } from "./command-table.ts";
import { decodeCommand } from "./commands.ts";
import type { KeyStore } from "./keys/key-store.ts";
import { weightOf } from "./transactions/weight.ts";
import { commandStart, withoutCaller } from "./etcd-users/caller.ts";

/** The weight of an encoded command. One that cannot be decoded has none, because it is refused at once. */
export function weightOfCommand(store: KeyStore, bytes: Uint8Array): number {
  if (bytes[commandStart(bytes)] !== COMMANDS.transaction.code) return weightOfSize(bytes.length);
  try {
    const command = decodeCommand(withoutCaller(bytes));
    return weightOfSize(bytes.length) + (command.type === "transaction" ? weightOf(store, command.transaction) : 0);
  } catch (error) {
    if (error instanceof DecodeError) return 0;
    throw error;
  }
}
