import { badRequest } from "../../base/input/checks.ts";
import type { ChangeBatch, WatchRequest } from "../watch-types.ts";
import { lockNameOf, queueRange } from "./lock-keys.ts";

/** `holds`: the waiter's turn has come. `gone`: its key is. `waits` answers only a request with `atOnce`. */
export type TurnAnswer = "holds" | "gone" | "waits";

/** The request with which a contender of one of synod's own locks waits for its turn. */
export function turnRequest(key: Uint8Array, token: number, atOnce: boolean): WatchRequest {
  const name = lockNameOf(key);
  if (name === null) throw badRequest("This is not the key of a lock.");
  return { ...queueRange(name), from: null, waiter: { key, token, contenders: "lockKeys", atOnce } };
}

/** The batch for a waiter has its own key as a put, as a delete, or not at all. */
export function answerOf({ changes: [own] }: ChangeBatch): TurnAnswer {
  return own === undefined ? "waits" : own.record === null ? "gone" : "holds";
}
