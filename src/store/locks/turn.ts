import { badRequest } from "../../base/input/checks.ts";
import type { ChangeBatch, WatchRequest } from "../watch-types.ts";
import { lockNameOf, queueRange } from "./lock-keys.ts";

/** `holds`: the waiter's turn has come. `gone`: its key is. */
export type TurnAnswer = "holds" | "gone";

/** The request with which a contender of one of synod's own locks waits for its turn. */
export function turnRequest(key: Uint8Array, token: number): WatchRequest {
  const name = lockNameOf(key);
  if (name === null) throw badRequest("This is not the key of a lock.");
  return { ...queueRange(name), from: null, waiter: { key, token, contenders: "lockKeys" } };
}

/** The batch for a waiter has its own key as a put or as a delete. */
export function answerOf({ changes: [own] }: ChangeBatch): TurnAnswer {
  return own?.record ? "holds" : "gone";
}
