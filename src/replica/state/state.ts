import { bound } from "../../base/codec/bound.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { crc32 } from "../../base/codec/crc32.ts";
import { guarded } from "./built-ins.ts";
import { draftOf } from "./draft.ts";
import { Encoder } from "./encoding.ts";
import { ACCESS, build, type Container, type Contents, copy, kindOf, weigh } from "./plain-data.ts";
import { Tree } from "./tree.ts";

/** How much of the state to encode in one step. It takes about a millisecond (rule 26, bounded work). */
const STEP_BYTES = bound("plainDataStepBytes", 32 * 1024);

/**
 * Encodes plain data (the output of `copy`) in pieces of about `STEP_BYTES`. The pieces share a buffer, so each is
 * valid only until the next. If the data changes between pieces, `before` must hold the original contents of each
 * changed container.
 */
export function* piecesOf(value: unknown, before?: ReadonlyMap<unknown, Contents>): Generator<Uint8Array> {
  const [encoder, writer] = [new Encoder(value, before), new ByteWriter()];
  while (!encoder.write(writer.reset(), STEP_BYTES.value)) yield writer.view();
  yield writer.view();
}

export function hashOf(pieces: Iterable<Uint8Array>): number {
  let hash = 0;
  for (const piece of pieces) hash = crc32(piece, hash);
  return hash;
}

/** A view of the state as it was at one moment. Later changes do not show in it. Call `release` when done. */
export interface FrozenState {
  pieces(): Generator<Uint8Array>;
  draft(): unknown;
  readonly release: () => void;
}

/** A tree of plain data. The user's code sees only drafts and copies of it, so nothing but `change` can alter it. */
export class State {
  readonly #root: unknown;
  #weight: number;
  /** For each frozen view, the former contents of the containers that have changed. */
  readonly #views = new Set<Map<unknown, Contents>>();

  /** Takes over `root`, which must come from `copy` or a `Decoder`. */
  constructor(root: unknown, weight = weigh(root)) {
    this.#root = root;
    this.#weight = weight;
  }

  /** About how many bytes of memory the state takes. */
  get weight(): number {
    return this.#weight;
  }

  /** Runs `look` on a draft that is then discarded, and returns a copy of its result. */
  read<T>(look: (draft: unknown) => T): T {
    const { proxy } = draftOf(this.#root, new Tree((node) => node));
    return copy(
      guarded(() => synchronously(look(proxy))),
      ["result"],
    );
  }

  /** Runs `edit` on a draft, and passes its result to `finish`. Keeps the changes unless anything throws. */
  change<T>(edit: (draft: unknown) => unknown, finish: (result: unknown) => T, onChange?: () => void): T {
    const tree = new Tree();
    const { proxy } = draftOf(this.#root, tree);
    const finished = finish(guarded(() => synchronously(edit(proxy))));
    tree.check(proxy, "state");
    for (const overlay of tree.changed) {
      const { base, kind } = overlay;
      for (const before of this.#views) if (!before.has(base)) before.set(base, ACCESS[kind].contents(base));
      overlay.commit();
    }
    this.#weight += tree.gain;
    if (tree.changed.length > 0) onChange?.();
    return finished;
  }

  /** Encodes the state in pieces. The state must not change before the last one. */
  pieces(): Generator<Uint8Array> {
    return piecesOf(this.#root);
  }

  freeze(): FrozenState {
    const before = new Map<unknown, Contents>();
    this.#views.add(before);
    const pin = (node: unknown, kind = kindOf(node) as Container): unknown =>
      build(kind, before.get(node) ?? ACCESS[kind].contents(node));
    return {
      pieces: () => piecesOf(this.#root, before),
      draft: () => draftOf(pin(this.#root), new Tree(pin)).proxy,
      release: () => void this.#views.delete(before),
    };
  }
}

export function synchronously<T>(result: T): T {
  if (typeof (result as PromiseLike<unknown> | null)?.then !== "function") return result;
  // Swallow the promise's rejection. Unhandled, it would crash every member, and again at each replay of the log.
  Promise.resolve(result).catch(() => {});
  throw new TypeError("The functions of a machine must be synchronous, but this one returned a promise.");
}
