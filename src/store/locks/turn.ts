import { badRequest } from "../../base/input/checks.ts";
import type { ChangeBatch, WatchRequest } from "../watch-types.ts";
import { lockNameOf, queueRange } from "./lock-keys.ts";

/** How a wait for a lock ends. `holds`: the waiter now holds the lock. `gone`: the waiter's key no longer exists. */
export type TurnAnswer = "holds" | "gone";

/** The request with which a contender of one of synod's own locks waits for its turn. */
export function turnRequest(key: Uint8Array, token: number): WatchRequest {
  const name = lockNameOf(key);
  if (name === null) throw badRequest("This is not the key of a lock.");
  return { ...queueRange(name), from: null, waiter: { key, token, contenders: "lockKeys" } };
}

/** Reads the answer from the batch that a waiter receives. Its one change is a put or a delete of the waiter's key. */
export function answerOf({ changes: [own] }: ChangeBatch): TurnAnswer {
  return own?.record ? "holds" : "gone";
}
