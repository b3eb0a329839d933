import type { Quota } from "../../api/types.ts";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import type { AccessFile } from "../../security/access/access-file.ts";
import { Authenticator } from "../../security/access/authenticator.ts";
import { appliesTo, nameOf, type Principal, subjectOf } from "../../security/access/principal.ts";
import { CLOSED } from "../../security/access/tls-and-access-files.ts";
import { Permissions } from "./permissions.ts";
import type { SecurityStatus } from "../../security/access/security-status.ts";

const MAX_CACHED = 4096;

/** One version of `access.json`, ready for use. */
export class Policy {
  readonly clients: SecurityStatus["clients"];
  readonly authenticator: Authenticator;
  readonly file: AccessFile | null;
  readonly #keys: KeyRing | null;
  readonly #permissions = new Map<string, Permissions>();

  constructor(file: AccessFile | null, keys: KeyRing | null, nowMs: () => number) {
    this.file = file;
    this.clients = file?.clients ?? "Open";
    this.authenticator = new Authenticator(file ?? { clients: "Accept", rules: [] }, nowMs);
    this.#keys = keys;
  }

  /**
   * The permissions of a principal. Its token or key is checked again, because it may have authenticated under an
   * earlier policy.
   */
  permissionsOf(principal: Principal): Permissions {
    if (principal.kind === "clusterKey")
      return this.#keys?.fingerprints.includes(principal.fingerprint) === true
        ? Permissions.EVERYTHING
        : Permissions.NONE;
    if (principal.kind === "anonymous" || this.file === null) {
      if (this.clients === "Require") return Permissions.NONE;
      return this.#keys === null ? Permissions.EVERYTHING : Permissions.ALL_KEYS;
    }
    if (principal.kind === "etcdUser") return this.file === CLOSED ? Permissions.NONE : Permissions.ALL_KEYS;
    return this.authenticator.accepts(principal) ? this.#byRules(this.file, principal) : Permissions.NONE;
  }

  /** The rules with `maxBytes` that apply to a principal. Null stands for all principals. */
  quotasOf(principal: Principal | null): Quota[] {
    return (this.file?.rules ?? []).flatMap((rule) => {
      const { prefix = "", maxBytes } = rule;
      const applies = principal === null || appliesTo(rule, principal);
      return applies && maxBytes !== undefined ? [{ client: subjectOf(rule), prefix, maxBytes }] : [];
    });
  }

  #byRules({ rules }: AccessFile, principal: Principal): Permissions {
    const name = nameOf(principal);
    const permissions =
      this.#permissions.get(name) ?? new Permissions(rules.filter((rule) => appliesTo(rule, principal)));
    if (this.#permissions.size < MAX_CACHED) this.#permissions.set(name, permissions);
    return permissions;
  }
}
