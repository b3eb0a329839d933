import type { Logger } from "pino";
import { reloadFiles } from "../../base/system/file-reloader.ts";
import type { Cancel } from "../../base/time/clock.ts";
import { readKeyFolder } from "../../security/cluster-key/key-folder.ts";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";

/** Picks up new keys from the key folder. */
export function followKeys(keys: KeyRing | null, keyFolder: string | undefined, log: Logger): Cancel {
  if (keys === null || keyFolder === undefined) return () => {};
  log.info({ keys: keys.fingerprints }, "cluster keys loaded");
  return reloadFiles(
    async () => {
      if (keys.update(await readKeyFolder(keyFolder))) log.info({ keys: keys.fingerprints }, "cluster keys changed");
    },
    (error) => log.warn({ err: error }, "cannot read the key folder; the keys already loaded stay valid"),
  );
}
