import { SynodError } from "../../base/errors/synod-error.ts";
import { aFunction, badRequest, refuseSurplus } from "../../base/input/checks.ts";
import type { CallOptions, OwnKeysOption } from "../options.ts";
import type { Scope } from "../scope.ts";
import type { Entry } from "../values/entry.ts";
import { BYTES } from "../values/format.ts";
import type { Change } from "./change.ts";
import { Watch, type WatchedRevision } from "./watch.ts";
import { soon } from "../../base/system/system-clock.ts";
import type { KeyRange } from "../../store/key-range.ts";
import type { Continuity } from "./live-changes.ts";
import { CatchUp } from "./catch-up.ts";

/**
 * A local map from whole keys to values. It always holds the keys of its range exactly as they were at `revision`, so
 * it never shows half of a transaction. During an outage it stays as it is, and afterward it catches up.
 */
export interface Mirror<Value = string> extends ReadonlyMap<string, Value>, Disposable {
  /** The store had this content at this revision. */
  readonly revision: number;
  /**
   * Whether the mirror has caught up and follows the cluster. It is false from the start of an outage until the mirror
   * has all that it missed, and while `error` is set. It takes a few seconds to notice a silent or slow connection, or
   * a member that lags or has no quorum. Even a current mirror lacks the changes that are on their way.
   */
  readonly isCurrent: boolean;
  /**
   * Why the mirror stands still although the cluster answers, or null: a value does not fit the format, the client may
   * not read, or the mirror is closed. It keeps its last good state. Unless it is closed, it goes on when it can.
   */
  readonly error: SynodError | null;
  /** Calls `listener` with the keys that may differ after each change. Returns a function that stops this. */
  onChange(listener: (keys: readonly string[]) => void): () => void;
  /** Stops following the store. */
  close(): void;
  /** The content as an object. */
  toJSON(): Record<string, Value>;
}

const DELETED = Symbol("deleted");

/** Chooses the entries of a mirror. A put of any other counts as a deletion. */
export type Keeps = (entry: Entry<Uint8Array>) => boolean;

/** Resolves once the mirror has all keys. */
export async function startMirror<V>(
  scope: Scope<V>,
  range: unknown,
  options: CallOptions & OwnKeysOption,
  keeps: Keeps = () => true,
): Promise<Mirror<V>> {
  const { signal } = options;
  const keys = scope.namespace.range(range, options);
  // This read makes the call time out if the cluster is unreachable. The watch alone would wait forever.
  await scope.raw.read({ ...keys, type: "range", revision: 0, limit: 1, only: "count" }, options);
  const mirror = new MirrorMap(
    scope,
    keys,
    keeps,
    (continuity) =>
      new Watch({ ...scope, format: BYTES }, range, { ...options, current: true, previous: false }, continuity),
  );
  await mirror.loaded;
  const { error } = mirror;
  if (error === null) return mirror;
  mirror.close();
  signal?.throwIfAborted();
  throw error;
}

class MirrorMap<V> extends Map<string, V> implements Mirror<V> {
  readonly #scope: Scope<V>;
  readonly #keeps: Keeps;
  readonly #watch: Watch<Uint8Array>;
  readonly #catchUp: CatchUp;
  readonly #loaded: Promise<void>;
  readonly #listeners = new Set<(keys: readonly string[]) => void>();
  /** Changes that are kept out of the mirror while any value in its range does not fit the format. */
  readonly #heldBack = new Map<string, V | typeof DELETED>();
  readonly #wrong = new Map<string, SynodError>();
  #failure: SynodError | null = null;
  #revision = 0;

  constructor(scope: Scope<V>, keys: KeyRange, keeps: Keeps, watch: (continuity: Continuity) => Watch<Uint8Array>) {
    super();
    let onLoaded: () => void;
    this.#loaded = new Promise((resolve) => (onLoaded = resolve));
    this.#scope = scope;
    this.#keeps = keeps;
    this.#catchUp = new CatchUp(scope, keys);
    this.#watch = watch({
      // The watch begins again after each compaction. No caller could get its error then.
      waitsForRoom: true,
      begun: () => {
        this.#failure = null;
        this.#catchUp.begun();
        onLoaded();
      },
      interrupted: () => {
        this.#catchUp.interrupted();
        onLoaded();
      },
      outlasts: (error) => this.#outlasts(error as SynodError),
    });
    void this.#follow().then(() => onLoaded());
  }

  /** Resolves once the mirror has read all keys and knows whether its watch has begun, or has failed. */
  get loaded(): Promise<void> {
    return this.#loaded;
  }

  get revision(): number {
    return this.#revision;
  }

  get isCurrent(): boolean {
    return !this.#watch.isClosed && this.error === null && this.#revision >= this.#catchUp.revision;
  }

  get error(): SynodError | null {
    return this.#failure ?? this.#wrong.values().next().value ?? null;
  }

  onChange(listener: (keys: readonly string[]) => void): () => void {
    refuseSurplus(arguments, 1);
    this.#listeners.add(aFunction(listener, "listener"));
    return () => void this.#listeners.delete(listener);
  }

  close(): void {
    this.#watch.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  toJSON(): Record<string, V> {
    return Object.fromEntries(this);
  }

  override set(): never {
    throw badRequest("A mirror is read-only. Write with the client.");
  }

  override delete(): never {
    return this.set();
  }

  override clear(): never {
    return this.set();
  }

  async #follow(): Promise<void> {
    try {
      for await (const revision of this.#watch.revisions()) this.#apply(revision);
      this.#failure = new SynodError("SYNOD_ERR_CLOSED", "The mirror is closed.");
    } catch (error) {
      this.#warn((this.#failure = error as SynodError));
    }
  }

  /** Notes why the cluster refuses the mirror. Before the mirror's first state, the caller gets the error instead. */
  #outlasts(error: SynodError): boolean {
    if (this.#revision === 0) return false;
    if (error.code !== this.#failure?.code) this.#warn(error);
    this.#failure = error;
    return true;
  }

  #apply({ revision, changes }: WatchedRevision<Uint8Array>): void {
    if (changes.length > 0) this.#catchUp.changed();
    for (const change of changes) {
      const value = this.#decode(change);
      if (value === DELETED && !this.has(change.key)) this.#heldBack.delete(change.key);
      else this.#heldBack.set(change.key, value);
    }
    if (this.#wrong.size > 0) return;
    this.#revision = revision;
    for (const [key, value] of this.#heldBack) {
      if (value === DELETED) super.delete(key);
      else super.set(key, value);
    }
    const keys = [...this.#heldBack.keys()];
    this.#heldBack.clear();
    // Call each listener in a microtask of its own, so that one that throws cannot stop the mirror.
    if (keys.length > 0) for (const listener of this.#listeners) soon(() => listener(keys));
  }

  #decode(change: Change<Uint8Array>): V | typeof DELETED {
    const { format } = this.#scope;
    this.#wrong.delete(change.key);
    if (change.type === "delete" || !this.#keeps(change)) return DELETED;
    try {
      return format.decode(change.value, change.key);
    } catch (error) {
      this.#wrong.set(change.key, error as SynodError);
      this.#warn(error as SynodError);
      return DELETED;
    }
  }

  /** Warns that the mirror is stuck. Before the mirror's first state, the caller gets the error instead. */
  #warn({ code, message, key }: SynodError): void {
    // Name the namespace in the warning, because whoever fixes the bad value needs the full key.
    const { prefix } = this.#scope.namespace;
    const place = prefix === "" ? "" : ` in the namespace ${JSON.stringify(prefix)}`;
    const warning = new SynodError(code, `A mirror${place} stays at revision ${this.#revision}. ${message}`);
    if (this.#revision > 0) this.#scope.raw.calls.events.warn(Object.assign(warning, { key }));
  }
}
