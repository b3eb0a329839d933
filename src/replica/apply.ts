import { ByteReader } from "../base/codec/byte-reader.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { ApplyContext, Machine } from "./machine.ts";
import { decode, encode } from "./state/encoding.ts";
import { ACCESS, isSameLeaf, kindOf } from "./state/plain-data.ts";
import type { State } from "./state/state.ts";

/** The first byte of an outcome. */
export const [ACCEPTED, REJECTED] = [0, 1];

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
      (draft) => machine.apply(draft, command as never, context),
      (result, untouched) => {
        const outcome = outcomeOf(ACCEPTED, result);
        if (untouched === null) onChange?.();
        else if (isNewState(result, untouched))
          throw new TypeError(
            "apply returned a new state. Change the one that it gets, or rename the result's fields.",
          );
        return outcome;
      },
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
    const words = message ?? (kindOf(thrown) === "object" ? JSON.stringify(thrown) : thrown);
    return { message: cut(words, 500), name: cut(name, 64), ...(code !== undefined && { code: cut(code, 64) }) };
  } catch {
    return { message: "The thrown value cannot be printed." };
  }
}

/** Recognizes the `{ ...state, count: 1 }` of a reducer: it has the state's fields and their types, with other values. */
function isNewState(result: unknown, state: object): boolean {
  if (result === state || kindOf(result) !== "object" || kindOf(state) !== "object") return false;
  const { has, get } = ACCESS.object;
  const fields = Object.entries(result as object);
  // A queue answers `{ jobs: [] }` when it has nothing to give.
  if (fields.every(([, value]) => Array.isArray(value) && value.length === 0)) return false;
  const typeOf = (value: unknown): string => `${kindOf(value)} ${typeof value}`;
  const fits = (old: unknown, value: unknown): boolean => typeOf(old ?? value) === typeOf(value);
  return (
    fields.every(([key, value]) => has(state, key) && fits(get(state, key), value)) &&
    fields.some(([key, value]) => !isSameLeaf(get(state, key), value)) &&
    fields.length === Object.keys(state).length
  );
}
