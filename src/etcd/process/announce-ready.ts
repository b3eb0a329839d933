import { setTimeout as pause } from "node:timers/promises";
import type { Logger } from "pino";
import type { StoreService } from "../../server/service/store-service.ts";

/** A check reads only this member's own state. */
const CHECK_MS = 20;

/** Logs etcd's line once a published member can serve. Scripts and test containers wait for these words. */
export async function announceReady(
  service: StoreService,
  port: { readonly isLocked: boolean } | null,
  log: Logger,
  signal: AbortSignal,
): Promise<void> {
  // A learner is never ready, but its promotion waits for this line.
  const serves = (): boolean =>
    port?.isLocked !== true && (service.health().ready || service.status().role === "learner");
  while (!signal.aborted && !serves()) await pause(CHECK_MS);
  if (!signal.aborted) log.info("ready to serve client requests");
}
