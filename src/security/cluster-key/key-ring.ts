import { systemClock } from "../../base/system/system-clock.ts";
import { fingerprint, hmac, type Key } from "./key.ts";

interface RingKey {
  readonly key: Key;
  readonly fingerprint: string;
  /** When the key was found to be gone from the key directory. */
  readonly removedAtMs?: number;
}

/** The most cluster keys accepted at once: `current`, `previous`, and the last removed ones. */
const MAX_KEYS = 4;
/**
 * How long a removed cluster key is still accepted. `least` applies once all members have the new key, and gives CLI
 * commands a moment to read it too. `most` applies until then: it allows for slow kubelets, but stays below the
 * documented limit of ten minutes.
 */
const GRACE_MS = { least: 10_000, most: 9.5 * 60_000 };

/**
 * The keys that a process accepts. For its own requests it uses the first key, which is the newest. A removed key stays
 * valid for a while, because members read a new key at different times and must be able to talk to each other
 * meanwhile.
 */
export class KeyRing {
  #keys: readonly RingKey[];
  readonly #read: (() => Promise<readonly Key[]>) | undefined;

  /** `keys` has at least one entry, the preferred one first. A command gives `read` to follow a rotation. */
  constructor(keys: readonly Key[], read?: () => Promise<readonly Key[]>) {
    this.#keys = distinct(keys.map(ringKey));
    this.#read = read;
  }

  /** Replaces the keys with newly read ones. */
  update(keys: readonly Key[], nowMs = systemClock.nowMs()): void {
    this.#keys = distinct([...keys.map(ringKey), ...this.#keys.map((key) => ({ removedAtMs: nowMs, ...key }))]);
  }

  /** Drops the removed keys whose time is over. `areNeeded` says that a member may not have their successor yet. */
  expire(areNeeded: boolean, nowMs = systemClock.nowMs()): void {
    const graceMs = areNeeded ? GRACE_MS.most : GRACE_MS.least;
    this.#keys = this.#keys.filter(({ removedAtMs = nowMs }) => nowMs - removedAtMs < graceMs);
  }

  /** Picks up a rotation before a command opens a connection. Keys that cannot be read stay as they are. */
  async reread(): Promise<void> {
    const keys = await this.#read?.().catch(() => undefined);
    if (keys === undefined) return;
    this.update(keys);
    this.expire(true);
  }

  /** Whether this key is accepted, and has not been removed. */
  isCurrent(name: string): boolean {
    return this.#keys.some((key) => key.fingerprint === name && key.removedAtMs === undefined);
  }

  /** Fingerprints of the accepted keys, the one in use first. */
  get fingerprints(): readonly string[] {
    return this.#keys.map((key) => key.fingerprint);
  }

  /** The HMAC of `text` under the key with that fingerprint, or null if that key is not accepted. */
  proof(name: string, text: Uint8Array): Uint8Array | null {
    const found = this.#keys.find((key) => key.fingerprint === name);
    return found === undefined ? null : hmac(found.key, text);
  }
}

function ringKey(key: Key): RingKey {
  return { key, fingerprint: fingerprint(key) };
}

function distinct(keys: readonly RingKey[]): readonly RingKey[] {
  return keys
    .filter((one, index) => keys.findIndex((other) => other.fingerprint === one.fingerprint) === index)
    .slice(0, MAX_KEYS);
}
