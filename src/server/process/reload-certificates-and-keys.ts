import { systemClock } from "../../base/system/system-clock.ts";
import type { Cancel } from "../../base/time/clock.ts";
import type { Logger } from "pino";
import type { MemberService } from "../service/member-service.ts";
import { reloadFiles } from "../../base/system/file-reloader.ts";
import { readKeyDir } from "../../security/cluster-key/key-directory.ts";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import type { Gate } from "../gate/gate.ts";

/** Picks up new keys from the key directory, and drops removed ones. */
export function followKeys(
  keys: KeyRing | null,
  keyDir: string | undefined,
  log: Logger,
  peersUseCurrentKeys: () => boolean,
): Cancel {
  if (keys === null || keyDir === undefined) return () => {};
  log.info({ keys: keys.fingerprints }, "cluster keys loaded");
  let logged = keys.fingerprints.join();
  return reloadFiles(
    async () => {
      keys.expire(!peersUseCurrentKeys());
      const read = await readKeyDir(keyDir).catch(async (error: unknown) => {
        // Retry without the file `previous`, so that emptying or overwriting that file counts as removing its key.
        keys.update(await readKeyDir(keyDir, false));
        throw error;
      });
      keys.update(read);
      if (keys.fingerprints.join() !== logged) log.info({ keys: keys.fingerprints }, "cluster keys changed");
      logged = keys.fingerprints.join();
    },
    (error) => log.warn({ err: error }, "cannot read the key directory; the last current key stays valid"),
  );
}

/** How often the gate looks for expired tokens. Expiry times are whole seconds, so once a second is enough. */
const TOKEN_CHECK_MS = 1_000;

/**
 * Reloads the gate's TLS certificate, CA and access rules when their files change, and logs each change and each
 * problem once. Returns a function that stops the updates.
 */
export function followAccess(gate: Gate, log: Logger, service: MemberService): () => void {
  let logged = { files: "", problems: [] as readonly string[] };
  const report = (): void => {
    const { clients, access, tls, ca, problems } = gate.status();
    const files = [access, tls, ca].join("");
    if (files !== logged.files) log.info({ clients, access, tls, ca }, "security files loaded");
    for (const problem of problems) {
      if (!logged.problems.includes(problem)) log.warn({ problem }, "a security file has a problem");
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
