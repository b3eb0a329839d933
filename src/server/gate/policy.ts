import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import type { AccessFile } from "../../security/access/access-file.ts";
import { Authenticator } from "../../security/access/authenticator.ts";
import { appliesTo, nameOf, type Principal } from "../../security/access/principal.ts";
import { Rights } from "./rights.ts";
import type { SecurityStatus } from "../../security/access/security-status.ts";

const MAX_CACHED = 4096;

/** One version of `access.json`, ready for use. */
export class Policy {
  readonly clients: SecurityStatus["clients"];
  readonly authenticator: Authenticator;
  readonly file: AccessFile | null;
  readonly #keys: KeyRing | null;
  readonly #rights = new Map<string, Rights>();

  constructor(file: AccessFile | null, keys: KeyRing | null, nowMs: () => number) {
    this.file = file;
    this.clients = file?.clients ?? "Open";
    this.authenticator = new Authenticator(file ?? { clients: "Accept", rules: [] }, nowMs);
    this.#keys = keys;
  }

  /** The principal may have been authenticated under an earlier policy. */
  rightsOf(principal: Principal): Rights {
    if (principal.kind === "clusterKey")
      return this.#keys?.fingerprints.includes(principal.fingerprint) === true ? Rights.EVERYTHING : Rights.NONE;
    if (principal.kind === "anonymous" || this.file === null) {
      if (this.clients === "Require") return Rights.NONE;
      return this.#keys === null ? Rights.EVERYTHING : Rights.ALL_KEYS;
    }
    if (principal.kind === "etcdUser") return Rights.ALL_KEYS;
    return this.authenticator.accepts(principal) ? this.#byRules(this.file, principal) : Rights.NONE;
  }

  #byRules({ rules }: AccessFile, principal: Principal): Rights {
    const name = nameOf(principal);
    const rights = this.#rights.get(name) ?? new Rights(rules.filter((rule) => appliesTo(rule, principal)));
    if (this.#rights.size < MAX_CACHED) this.#rights.set(name, rights);
    return rights;
  }
}
