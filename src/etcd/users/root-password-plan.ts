// Decides whether a member sets root's password. A member sets each password once, when its settings change, and
// remembers that across restarts. Members get a new password at different times, so they would undo each other's change
// if each insisted on its own.

/** The content of `root-password.json`. It is empty if the member cannot tell whether its password is old. */
export interface Applied {
  /** The hash of the password that this member last applied. */
  readonly own?: string;
  /** The hash of root's password when this member last looked. */
  readonly seen?: string;
}

/** A member's progress with root's password since its process began. */
export interface Progress {
  /** Whether root has the configured password, or a newer one. */
  readonly isInForce: boolean;
  /** The last password that this process has applied. */
  readonly applied: string | null;
  /** The hash of root's password after the WAL replay. It is used in place of `Applied.seen` if no record is saved. */
  readonly hashAtStart: string;
}

export interface Facts extends Progress {
  /** Null if the member has no `root-password.json`. */
  readonly saved: Applied | null;
  /** Whether authentication is enabled in the member's state. */
  readonly isEnabled: boolean;
  /** The hash of root's password in that state. It is empty while authentication is disabled. */
  readonly rootHash: string;
  /** Whether the member has just caught up with its cluster. Otherwise its state may be old. */
  readonly isCaughtUp: boolean;
  /** The first hash that the configured password matches: `saved.own`, or else `rootHash`. */
  readonly matches: "own" | "root" | "neither";
}

export interface Plan {
  /**
   * - `serve`: let the etcd port serve now, and leave the rest to the next attempt.
   * - `catchUp`: catch up with the cluster, and plan again.
   * - `set`: give root the configured password.
   * - `keep`: leave root's password as it is, and count the configured one as applied.
   */
  readonly step: "serve" | "catchUp" | "set" | "keep";
  /** The value of `Progress.isInForce` before that step is taken. */
  readonly isInForce: boolean;
}

export function planRootPassword(facts: Facts): Plan {
  const { isInForce, isEnabled, matches } = facts;
  if (!facts.isCaughtUp) {
    // Trust the local state first, so that root can still rescue the data of a member restarted without a quorum.
    if (isInForce || matches === "neither") return { step: "catchUp", isInForce };
    return { step: isEnabled ? "serve" : "catchUp", isInForce: true };
  }
  const sets = !isEnabled || (matches === "neither" && !wasAway(facts));
  return { step: sets ? "set" : "keep", isInForce };
}

/** Whether root's password changed while this member was down, so that its configured password may be outdated. */
function wasAway({ applied, saved, rootHash, hashAtStart }: Facts): boolean {
  if (applied !== null) return false;
  return saved === null ? hashAtStart !== "" && hashAtStart !== rootHash : saved.seen !== rootHash;
}
