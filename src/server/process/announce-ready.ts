import { setTimeout as pause } from "node:timers/promises";
import type { Logger } from "pino";
import type { MemberService } from "../service/member-service.ts";

/** A check reads only this member's own state. */
const CHECK_MS = 20;

/** Logs etcd's line once the member can serve. Scripts and test containers wait for these words. */
export async function announceReady(service: MemberService, log: Logger, signal: AbortSignal): Promise<void> {
  while (!signal.aborted && !service.health().ready) await pause(CHECK_MS);
  if (!signal.aborted) log.info("ready to serve client requests");
}
