import { setTimeout as pause } from "node:timers/promises";
import type { Logger } from "pino";
import type { MemberService } from "../service/member-service.ts";

/** A check reads only this member's own state. */
const CHECK_MS = 20;

/** Logs etcd's line once a published member can serve. Scripts and test containers wait for these words. */
export async function announceReady(service: MemberService, log: Logger, signal: AbortSignal): Promise<void> {
  // A learner is never ready, but its promotion waits for this line.
  while (!signal.aborted && !service.health().ready && service.status().role !== "learner") await pause(CHECK_MS);
  if (!signal.aborted) log.info("ready to serve client requests");
}
