import { isRefusingLimit } from "../../base/limit-errors.ts";
import { type ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../base/codec/byte-writer.ts";
import { mix, mixInteger } from "../../base/codec/digest.ts";
import { FIRST_ENGINE_CODE, type Refusal, type Result, type ResultRules } from "../state-machine.ts";

/** The results of the engine's own commands. A state machine must not reuse these `type` names. */
export type EngineResult =
  | { readonly type: "sessionOpened"; readonly session: number }
  | { readonly type: "sessionClosed" }
  | { readonly type: "timeAdvanced" }
  | { readonly type: "timestamped" }
  | { readonly type: "stateVersionUpgraded"; readonly version: number }
  | { readonly type: "forkAlarmSet"; readonly changed: boolean };

const CODES = {
  sessionOpened: 240,
  sessionClosed: 241,
  timeAdvanced: 242,
  stateVersionUpgraded: 243,
  forkAlarmSet: 244,
  timestamped: 245,
};

/**
 * Whether the result is that of an engine command. It runs for every command, so it uses comparisons, which are faster
 * than a lookup.
 */
function isEngineResult(result: Result): result is EngineResult {
  const { type } = result;
  const ofSession = type === "sessionOpened" || type === "sessionClosed";
  const ofTime = type === "timestamped" || type === "timeAdvanced";
  return ofSession || ofTime || type === "stateVersionUpgraded" || type === "forkAlarmSet";
}

/** Appends a result of the engine or of the machine. */
export function writeAnyResult(own: ResultRules, writer: ByteWriter, result: Result): ByteWriter {
  if (!isEngineResult(result)) return own.write(writer, result);
  writer.u8(CODES[result.type]);
  if (result.type === "sessionOpened") return writer.u53(result.session);
  if (result.type === "stateVersionUpgraded") return writer.u32(result.version);
  return result.type === "forkAlarmSet" ? writer.u8(result.changed ? 1 : 0) : writer;
}

/** Throws `DecodeError`. */
export function readAnyResult<R extends Result>(own: ResultRules<R>, reader: ByteReader): R | EngineResult {
  const code = reader.u8();
  if (code < FIRST_ENGINE_CODE) return own.read(reader, code);
  if (code === CODES.sessionOpened) return { type: "sessionOpened", session: reader.u53() };
  if (code === CODES.sessionClosed) return { type: "sessionClosed" };
  if (code === CODES.timeAdvanced) return { type: "timeAdvanced" };
  if (code === CODES.timestamped) return { type: "timestamped" };
  if (code === CODES.stateVersionUpgraded) return { type: "stateVersionUpgraded", version: reader.u32() };
  if (code === CODES.forkAlarmSet) return { type: "forkAlarmSet", changed: reader.boolean() };
  throw new DecodeError(`unknown result type ${code}`);
}

export function mixAnyResult(own: ResultRules, checksum: number, result: Result): number {
  if (!isEngineResult(result)) return own.mix(checksum, result);
  const sum = mix(checksum, CODES[result.type]);
  if (result.type === "sessionOpened") return mixInteger(sum, result.session);
  if (result.type === "stateVersionUpgraded") return mix(sum, result.version);
  return result.type === "forkAlarmSet" ? mix(sum, result.changed ? 1 : 0) : sum;
}

/** Reads the name of the limit that caused a refusal. An empty string means that no limit did. */
export function readLimit(reader: ByteReader): Pick<Refusal, "limit"> {
  const limit = reader.text();
  return isRefusingLimit(limit) ? { limit } : {};
}

export function dataBytesOf(own: ResultRules, result: Result): number {
  return isEngineResult(result) ? 0 : (own.dataBytes?.(result) ?? 0);
}

/**
 * Whether this refusal is not remembered, so that it says nothing about other copies of the command. A later copy can
 * succeed once its session has room, and an earlier one may have succeeded before its session ended.
 */
export function isForgotten(own: ResultRules, result: Result): boolean {
  const code = result.type === "refused" ? (result as Refusal).code : null;
  if (code === "SYNOD_ERR_BUSY" || code === "SYNOD_ERR_SESSION_EXPIRED") return true;
  return !isEngineResult(result) && own.isForgotten?.(result) === true;
}
