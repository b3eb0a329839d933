import { fingerprint, parseKey } from "../../security/cluster-key/key.ts";
import { KeyRing } from "../../security/cluster-key/key-ring.ts";

/** The keys of one cluster as stored in its Secret, 64 hex digits each. */
export interface ClusterKeys {
  readonly current: string;
  readonly previous: string | null;
}

/** Identifies a key without revealing it. */
export function fingerprintOf(key: string): string {
  return fingerprint(parseKey(key, "the Secret"));
}

/** The keys for calls to members, newest first. Members that have not read the newest one accept the previous one. */
export function ringOf({ current, previous }: ClusterKeys): KeyRing {
  return new KeyRing([current, ...(previous === null ? [] : [previous])].map((key) => parseKey(key, "the Secret")));
}
