import type { Logger } from "pino";
import { allMembers } from "../../paxos/configuration.ts";
import type { MemberObserver } from "../../engine/member/member-parts.ts";
import type { MemberService } from "../service/member-service.ts";
import type { SyncObserver } from "../../engine/member/boot.ts";

/** Reports the member's events to the log, the metrics and the event stream. */
export function memberObserver(service: MemberService, log: Logger): Omit<MemberObserver, "fenced"> {
  const metrics = service.memberMetrics;
  let lastType = "";
  return {
    event: (event) => {
      // Without a majority, a member starts several pre-votes a second. Repeats get a lower log level, because they
      // would bury the lines that explain the outage.
      log[event.type === "preVoteStarted" && lastType === event.type ? "debug" : "info"]({ event }, event.type);
      lastType = event.type;
      service.observe(event);
    },
    proposalsEnded: (outcome, commands) => metrics.proposalsEnded(outcome, commands),
    committed: (seconds) => metrics.committed(seconds),
    turnEnded: (seconds) => metrics.turnEnded(seconds),
    tickDelayed: (seconds) => metrics.threadBlocked(seconds),
    dropped: (reason) => metrics.messagesDropped(reason),
    brokeRules: (peer, fault) => {
      metrics.messagesDropped("fault");
      log.warn({ peer, fault }, "a peer violated the protocol; the link to it is closed");
    },
    roundTrip: (peer, seconds) => {
      const name = allMembers(service.configuration).find(({ id }) => id === peer)?.name;
      if (name !== undefined) metrics.listener?.roundTrip(name, seconds);
    },
    logRead: (bytes) => metrics.logRead(bytes),
    diskSpace: (full) => {
      if (full)
        log.warn("SYNOD_ERR_NO_SPACE: the disk is full; writes that grow the state are refused until space is free");
      else log.info("the disk has free space again");
      service.noteDiskSpace(full);
    },
    scrubbed: () => metrics.directoryWas("scrubbed"),
    corrupt: ({ message }) => {
      metrics.directoryWas("corrupt");
      log.error({ reason: message }, "the data directory is corrupt; this member rewrites it from memory");
    },
    repaired: () => {
      metrics.directoryWas("repaired");
      log.warn("the data directory is repaired; replace the disk if this happens again");
    },
    diskStalled: (stalled) => {
      if (stalled)
        log.error("SYNOD_ERR_DISK_STALLED: the disk does not respond; this member serves no clients until it does");
      else log.info("the disk responds again");
    },
    memorySpace: (full) => {
      if (full)
        log.warn("SYNOD_ERR_NO_SPACE: the state has reached a member's memory quota; writes that grow it are refused");
      else log.info("the state is below its memory quota again");
    },
    warning: (message, error) => log.warn({ err: error }, message),
  };
}

/** Reports the storage's syncs to the log and the metrics. */
export function syncObserver(service: MemberService, log: Logger): SyncObserver {
  return {
    onSyncFailed: (error) => {
      log.error({ err: error }, "the disk failed");
      service.memberMetrics.syncFailed();
    },
    onSyncRetry: (error) => {
      log.warn({ err: error }, "a sync of the WAL failed; writing the same records to a new segment");
      service.memberMetrics.syncFailed();
    },
    onSync: (sample) => service.memberMetrics.synced(sample),
  };
}
