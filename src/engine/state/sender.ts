import { type ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import { fromUtf8 } from "../../base/codec/utf8.ts";

/** The principal behind a command. It owns the sessions that it opens. */
export interface Sender {
  /** A principal, or the address of an unauthenticated client. Empty for a member's own commands. */
  readonly name: string;
  /** Whether the principal may use only the sessions and leases that it owns. */
  readonly confined: boolean;
  /**
   * The memory that this sender may use in each table of retry results or leases, if it has a limit of its own.
   */
  readonly maxKeptBytes?: number | undefined;
}

export const ANYBODY: Sender = Object.freeze({ name: "", confined: false });

/** Whether a sender may use something that has an owner, such as a session. */
export function mayUse({ name, confined }: Sender, thing: { readonly owner: string }): boolean {
  return !confined || thing.owner === name;
}

/** Reads the name of an owner that fills the rest of a snapshot record. Throws `DecodeError`. */
export function readOwnerName(reader: ByteReader): string {
  const name = reader.remaining === 0 ? "" : fromUtf8(reader.raw(reader.remaining));
  if (name === null) throw new DecodeError("the name of an owner is not UTF-8");
  return name;
}
