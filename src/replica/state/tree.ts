import { LIMITS } from "../../base/limits.ts";
import {
  ACCESS,
  BAD_KEY,
  badData,
  build,
  type Container,
  copy,
  isContainer,
  kindOf,
  nameOfPath,
  ownWeight,
  TOO_DEEP,
} from "./plain-data.ts";

/** A draft's proxy answers this key with its overlay. */
export const OVERLAY = Symbol("overlay");

/** The part of the class `Overlay` (overlay.ts) that `Tree` needs. */
interface Overlay {
  readonly proxy: object;
  readonly base: unknown;
  readonly kind: Container;
  readonly tree: Tree;
  place: Place | undefined;
  nameOf(key: unknown): unknown;
  prepare(place: Place): boolean;
  loss(): number;
  commit(): void;
}

export interface Place {
  readonly up: Place | undefined;
  readonly key: unknown;
  readonly depth: number;
  readonly overlay: Overlay | undefined;
}

function below(up: Place | undefined, key: unknown, overlay?: Overlay): Place {
  return { up, key, depth: (up?.depth ?? 0) + 1, overlay };
}

function pathOf({ up, key }: Place): unknown[] {
  return up ? [...pathOf(up), up.overlay?.nameOf(key) ?? key] : [key];
}

function checkDepth(place: Place): void {
  if (place.depth > LIMITS.dataDepth.value) throw badData(pathOf(place), TOO_DEEP);
}

function checkUnshared(first: Place | undefined, second: Place): void {
  if (first === undefined) return;
  const advice = "The state is a tree, so store an id in one of these places, or a copy from synod's clone(value)";
  throw badData(pathOf(first), `and ${nameOfPath(pathOf(second))} are the same object. ${advice}`);
}

/**
 * Checks that the state is still a tree after one call of the user's code. Visits only what that call has read or
 * written.
 */
export class Tree {
  /**
   * Maps each nested container to the version that a draft should see. Set only for reads, which are never committed.
   */
  readonly pin: ((node: unknown) => unknown) | undefined;
  readonly changed: Overlay[] = [];
  /** The estimated bytes of memory that the command adds to the state. */
  gain = 0;
  /** Where each object without an overlay sits in the new state, to detect one that appears twice. */
  #places: Map<unknown, Place> | undefined;
  #isChecking = false;

  constructor(pin?: Tree["pin"]) {
    this.pin = pin;
  }

  /** Prepares all overlays for their commit. Throws `SYNOD_ERR_BAD_DATA` unless `root` is a tree of plain data. */
  check(root: unknown, name: string): void {
    this.#isChecking = true;
    try {
      this.take(root, undefined, name);
    } finally {
      this.#isChecking = false;
    }
    for (const overlay of this.changed) this.gain -= overlay.loss();
  }

  allowChange(): void {
    if (this.#isChecking) throw badData(["A getter"], "changed the state after apply had returned");
  }

  /**
   * Records that an existing container sits under `key` of `up` in the new state, and returns the container. Throws if
   * it appears twice, or is nested too deeply.
   */
  keep(overlay: Overlay, up: Place | undefined, key: unknown): unknown {
    const place = below(up, key, overlay);
    checkUnshared(overlay.place, place);
    checkDepth(place);
    if (overlay.prepare((overlay.place = place))) this.changed.push(overlay);
    return overlay.base;
  }

  /** Returns what the state stores for a value. A new object is copied, because the user's code may still hold it. */
  take(value: unknown, up: Place | undefined, key: unknown): unknown {
    const overlay = typeof value === "object" ? (value as { [OVERLAY]?: Overlay } | null)?.[OVERLAY] : undefined;
    if (overlay?.tree === this && overlay.proxy === value) return this.keep(overlay, up, key);
    const kind = kindOf(value);
    this.gain += ownWeight(value);
    if (kind === "primitive") return value;
    const place = below(up, key);
    checkUnshared((this.#places ??= new Map()).get(value), place);
    this.#places.set(value, place);
    if (!isContainer(kind)) return copy(value, kind ? [] : pathOf(place));
    checkDepth(place);
    if ((kind === "map" || kind === "set") && Object.keys(value as object).length > 0)
      throw badData(pathOf(place), "is a Map or Set with a field. Use its methods");
    return build(kind, ACCESS[kind].contents(value), (inner, name) => this.add(kind, inner, place, name));
  }

  /** Returns what the state stores under a newly added key, like `take`. Also validates the key and counts its size. */
  add(kind: Container, value: unknown, up: Place, key: unknown): unknown {
    if (kindOf(key) !== "primitive") throw badData(pathOf(up), BAD_KEY);
    if (kind !== "array") this.gain += ownWeight(key);
    return kind === "set" ? undefined : this.take(value, up, key);
  }

  /** Throws if a value is nested too deeply. This is for unread values whose parent has moved to a deeper level. */
  fit(node: unknown, up: Place, key: unknown): void {
    const kind = kindOf(node);
    if (!isContainer(kind)) return;
    const [place, { keys, values }] = [below(up, key), ACCESS[kind].contents(node)];
    checkDepth(place);
    values.forEach((value, index) => this.fit(value, place, keys[index] ?? index));
  }
}
