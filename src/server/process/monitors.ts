import { systemClock } from "../../base/system/system-clock.ts";
import type { Cancel } from "../../base/time/clock.ts";
import type { PinnedDirectory } from "../../engine/storage/disk/pinned-directory.ts";
import type { Logger } from "pino";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { MemberService } from "../service/member-service.ts";
import { repeatFilter } from "./repeat-filter.ts";
import { reloadFiles } from "../../base/system/file-reloader.ts";
import { readKeyDir } from "../../security/cluster-key/key-directory.ts";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import type { Gate } from "../gate/gate.ts";

/** How often a member checks that its data directory is in place. */
const DIRECTORY_CHECK_MS = 1_000;

/** The WAL's file stays open when its directory goes. So writes succeed, but the next process would not find them. */
export function monitorDirectory(directory: PinnedDirectory): Cancel {
  // A disk that hangs must not collect a check for each second.
  let looking = false;
  const look = async (): Promise<void> => {
    if (looking) return;
    looking = true;
    // The WAL itself notices a disk that fails.
    await directory.check().catch(() => {});
    looking = false;
  };
  return systemClock.every(DIRECTORY_CHECK_MS, () => void look());
}

/** A check reads only this member's own state, so a slow link or disk cannot mislead it. */
const LIST_CHECK_MS = 1_000;

/** Warns while a member's list of peers differs from its cluster. Returns a function that stops the checks. */
export function monitorList(service: MemberService, log: Logger, onVoteLost?: (why: SynodError) => void): () => void {
  const isDue = repeatFilter(() => systemClock.nowMs());
  return systemClock.every(LIST_CHECK_MS, () => {
    const { mismatch, role } = service.status();
    if (mismatch === undefined || !isDue(mismatch)) return;
    log.warn(`This member does not match its list of peers. ${mismatch}`);
    if (role === "removed") onVoteLost?.(new SynodError("SYNOD_ERR_LEFT", mismatch));
  });
}

/** Picks up new keys from the key directory. */
export function followKeys(keys: KeyRing | null, keyDir: string | undefined, log: Logger): Cancel {
  if (keys === null || keyDir === undefined) return () => {};
  log.info({ keys: keys.fingerprints }, "cluster keys loaded");
  return reloadFiles(
    async () => {
      if (keys.update(await readKeyDir(keyDir))) log.info({ keys: keys.fingerprints }, "cluster keys changed");
    },
    (error) => log.warn({ err: error }, "cannot read the key directory; the keys already loaded stay valid"),
  );
}

/** How often the gate looks for expired tokens. Their times are whole seconds. */
const TOKEN_CHECK_MS = 1_000;

/** Keeps the gate up to date, and logs each change and each problem once. Returns a function that stops the updates. */
export function followAccess(gate: Gate, log: Logger, service: MemberService): () => void {
  let logged = { files: "", problems: [] as readonly string[] };
  const report = (): void => {
    const { clients, access, tls, ca, problems } = gate.status();
    const files = [access, tls, ca].join("");
    if (files !== logged.files) log.info({ clients, access, tls, ca }, "security files loaded");
    for (const problem of problems) {
      if (!logged.problems.includes(problem)) log.warn({ problem }, "a file in the key directory has a problem");
    }
    logged = { files, problems };
    service.memberMetrics.access.filesRead(gate.files.validity, problems.length);
  };
  report();
  const stopReloading = reloadFiles(
    () => gate.files.refresh().then(report),
    (error) => log.warn({ err: error }, "cannot reload the security files"),
  );
  const stop = systemClock.every(TOKEN_CHECK_MS, () => {
    gate.tick();
    if (gate.clients !== "Open") service.peerClocks.update(service.status().peers);
  });
  return () => {
    stop();
    stopReloading();
    service.peerClocks.close();
  };
}
