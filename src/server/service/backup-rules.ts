import type { PeerStatus } from "../../api/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { fetchStatus, QUESTION_MS } from "../../engine/calls/member-client.ts";
import type { ServiceParts } from "./member-service.ts";

const LACKS_RULES =
  "This member lacks the cluster's access.json, so its backup would lack the access rules. Give it that file, or ask another member.";
/** After a refused backup, the log is refused for this long too, so that an archiver turns to another member. */
const REFUSAL_MS = 60_000;

/**
 * Supplies the access rules that go into backups. A member that lacks the cluster's rules refuses to serve a backup or
 * the log, because the backup or archive would lose those rules.
 */
export class BackupRules {
  readonly #parts: ServiceParts;
  #refusedAtMs = -Infinity;

  constructor(parts: ServiceParts) {
    this.#parts = parts;
  }

  /** The rules for an archiver, which takes a full backup whenever they change. */
  forLog(): readonly unknown[] | undefined {
    const rules = this.#parts.accessRules();
    if (rules === "unknown" || (rules === undefined && performance.now() - this.#refusedAtMs < REFUSAL_MS))
      throw new SynodError("SYNOD_ERR_FORBIDDEN", LACKS_RULES);
    return rules;
  }

  async forBackup(hasArchive: boolean, peers: readonly PeerStatus[]): Promise<readonly unknown[] | undefined> {
    const rules = this.#parts.accessRules();
    if (typeof rules === "object") return rules;
    const ask = ({ address }: PeerStatus) =>
      fetchStatus(`http://${address}`, QUESTION_MS, { fetch: this.#parts.fetch });
    const statuses = await Promise.all(peers.filter(({ link }) => link === "up").map(ask));
    const peerHasRules = statuses.some((status) => status?.security.clients === "Require" && status.security.access);
    if (!peerHasRules && rules === undefined) return undefined;
    if (!peerHasRules && !hasArchive) return [];
    this.#refusedAtMs = performance.now();
    throw new SynodError("SYNOD_ERR_FORBIDDEN", LACKS_RULES);
  }
}
