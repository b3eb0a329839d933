import { ByteReader } from "../base/codec/byte-reader.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { ApplyContext, Machine } from "./machine.ts";
import { screened } from "./state/built-ins.ts";
import { decode, encode } from "./state/encoding.ts";
import { kindOf } from "./state/plain-data.ts";
import type { State } from "./state/state.ts";

/** The first byte of an outcome. */
export const [ACCEPTED, REJECTED] = [0, 1];

const USE_CLONE =
  "structuredClone cannot copy this value. For a part of the state, use clone(value) from synod-replica.";

/** Applies a command, and returns its encoded outcome. It never throws. */
export function applyCommand(
  machine: Machine,
  state: State,
  command: unknown,
  context: ApplyContext,
  onChange?: () => void,
): Uint8Array {
  try {
    return state.change(
      (draft) => machine.apply(draft, screened(command) as never, context),
      (result) => outcomeOf(ACCEPTED, result),
      onChange,
    );
  } catch (thrown) {
    return outcomeOf(REJECTED, describe(thrown));
  }
}

export function outcomeOf(verdict: number, value: unknown): Uint8Array {
  return encode(value, "result", (writer) => writer.u8(verdict));
}

/** The result of a command. Throws `SYNOD_ERR_REJECTED` if it has none. */
export function resultOf(outcome: Uint8Array): unknown {
  const reader = new ByteReader(outcome);
  if (reader.u8() === ACCEPTED) return decode(reader);
  const { message, ...details } = decode(reader) as { message: string };
  throw new SynodError("SYNOD_ERR_REJECTED", message, details);
}

/** Describes a thrown value for callers, in less than 2 KiB. */
export function describe(thrown: unknown): { message: string; name?: string; code?: string } {
  const cut = (text: unknown, length: number): string => String(text).slice(0, length).toWellFormed();
  try {
    const { message, name = "Error", code } = Object(thrown) as Record<string, unknown>;
    const words =
      name === "DataCloneError"
        ? USE_CLONE
        : (message ?? (kindOf(thrown) === "object" ? JSON.stringify(thrown) : thrown));
    return { message: cut(words, 500), name: cut(name, 64), ...(code !== undefined && { code: cut(code, 64) }) };
  } catch {
    return { message: "The thrown value cannot be printed." };
  }
}
