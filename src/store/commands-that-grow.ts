import { ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import { CommandFields } from "./command-fields.ts";
import { COMMANDS, traitsOf } from "./command-table.ts";
import { readTransaction } from "./transactions/transaction-codec.ts";
import type { Transaction } from "./transactions/transaction.ts";
import { withoutEtcdPrincipal } from "./etcd-users/etcd-principal.ts";
import { growsUsers } from "./etcd-users/user-change.ts";

/**
 * Whether applying this encoded command can make the state larger, in which case it is refused while the disk is full
 * (rule 15, full disk). A transaction counts only if it can put a key, so a delete-only transaction still works.
 * Decoding a transaction takes time, so call this only when out of space.
 */
export function growsState(bytes: Uint8Array): boolean {
  const command = withoutEtcdPrincipal(bytes);
  if (traitsOf(command)?.growsState !== true) return false;
  if (command[0] === COMMANDS.changeUsers.code) return growsUsers(command.subarray(1));
  if (command[0] !== COMMANDS.transaction.code) return true;
  try {
    const fields = new CommandFields();
    fields.parse(command);
    return hasPut(readTransaction(new ByteReader(command.subarray(fields.bodyStart))));
  } catch (error) {
    if (error instanceof DecodeError) return false;
    throw error;
  }
}

/** Whether any branch of the transaction puts a key. */
export function hasPut({ success, failure }: Transaction): boolean {
  return [...success, ...failure].some(
    (operation) => operation.type === "put" || (operation.type === "transaction" && hasPut(operation)),
  );
}
