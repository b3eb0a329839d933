import type { Logger } from "pino";
import { drain, handOver } from "../../engine/member/graceful-shutdown.ts";
import type { PinnedDirectory } from "../../engine/storage/disk/pinned-directory.ts";
import type { Transport } from "../../engine/transport/transport.ts";
import type { Api } from "../http/server.ts";
import type { LimitReports } from "../metrics/limit-reports.ts";
import type { MemberService } from "../service/member-service.ts";
import type { LogOutput } from "./log-output.ts";
import type { Directory } from "./open-directory.ts";
import type { AttachedPlugin } from "./plugin.ts";

/** How long a stopping process waits until its last log lines are written. */
const LOG_FLUSH_MS = 500;

export interface ShutdownParts {
  readonly log: Logger;
  readonly output: LogOutput;
  readonly service: MemberService;
  readonly api: Api;
  readonly plugin: AttachedPlugin | undefined;
  readonly limits: LimitReports;
  readonly directory: Directory;
  readonly pinned: PinnedDirectory;
  /** The current transport. This is a function because a bootstrap in progress can still replace the transport. */
  transport(): Transport | null;
  /** Ends the attempts to join a cluster, and the monitors. */
  stopBackground(): void;
  stopCollecting(): void;
}

/** Stops a process gracefully: moves its clients and its leadership away, answers open requests, and closes all. */
export async function shutDown(parts: ShutdownParts): Promise<void> {
  const { log, output, service, api, plugin, limits, directory, pinned } = parts;
  log.info("stopping");
  parts.stopBackground();
  await service.endBootstraps();
  const [{ member }, transport] = [service, parts.transport()];
  if (transport?.links().some(({ state }) => state === "up") === true) await api.dismissClients();
  if (member !== null) await handOver(member);
  // Refuse new requests, and wait for open ones. The links to peers stay up meanwhile, because an open request may need
  // the next leader.
  const answered = Promise.withResolvers<void>();
  const closed = api.close(answered.promise);
  plugin?.drain();
  if (member !== null) await drain(member);
  await member?.stop();
  await plugin?.close();
  parts.stopCollecting();
  await transport?.close();
  answered.resolve();
  await closed;
  limits.stop();
  service.close();
  await directory.close().finally(() => pinned.close());
  log.info("stopped");
  if (!(await output.flush(LOG_FLUSH_MS)))
    throw new Error("The last log lines are lost: nothing reads the log output any more.");
}
