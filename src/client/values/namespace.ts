import { createHash } from "node:crypto";
import { keyOf, rangeFields, rangeOfFields } from "../../api/bytes.ts";
import { isPlainObject, object } from "../../base/input/checks.ts";
import { keyFromText } from "../../store/key.ts";
import { isOneKey, isToTheEnd, type KeyRange, keysWithPrefix, oneKey } from "../../store/key-range.ts";
import type { DataRange } from "../../store/own-keys.ts";
import type { Operation, Transaction } from "../../store/transactions/transaction.ts";
import type { OwnKeysOption, WriteOptions } from "../options.ts";
import { visible, writable } from "../own-keys.ts";
import { keyBytes, keyText } from "./key-text.ts";

const rangeName = object(rangeFields(keyBytes));

/** Translates between the keys that a caller names and the keys in the store, which begin with a prefix. */
export class Namespace {
  readonly prefix: string;
  readonly #bytes: Uint8Array;

  constructor(prefix: string) {
    this.prefix = prefix;
    this.#bytes = keyFromText(prefix);
  }

  /** A namespace inside this one. Without the slash at its end, `tenant1` would include the keys of `tenant10`. */
  child(name: string): Namespace {
    return new Namespace(this.prefix + (name.endsWith("/") ? name : `${name}/`));
  }

  /** Hashes the idempotency key with the prefix, so that namespaces never share one and its length stays in bounds. */
  writeOptions<T extends WriteOptions>(options: T): T {
    if (this.prefix === "" || options.idempotencyKey === undefined) return options;
    const hash = createHash("sha256").update(JSON.stringify([this.prefix, options.idempotencyKey]));
    return { ...options, idempotencyKey: hash.digest("base64url") };
  }

  /** Checks a key, and returns the key in the store. */
  key(name: unknown): Uint8Array {
    const key = keyOf(keyBytes(name, "key"));
    return this.prefix === "" ? key : keyOf(this.#prefixed(key));
  }

  /** The caller's name for a key in the store. */
  name(key: Uint8Array): string {
    return keyText(this.prefix === "" ? key : key.subarray(this.#bytes.length));
  }

  /** Checks a prefix or a `RangeName`, and returns the range in the store. */
  range(name: unknown, options: OwnKeysOption): DataRange {
    const range = isPlainObject(name)
      ? rangeOfFields(rangeName(name, "range"), "range")
      : keysWithPrefix(keyBytes(name, "The prefix"));
    return visible(this.#inside(range), options);
  }

  transaction({ compares, success, failure }: Transaction, options: OwnKeysOption): Transaction {
    const moveRange = <T extends KeyRange>(part: T): T => {
      const range = visible(this.#inside(part), options);
      return range === part ? part : { ...part, ...range };
    };
    const move = (step: Operation): Operation => {
      if (step.type === "transaction") return { ...step, ...this.transaction(step, options) };
      if (step.type !== "put") return moveRange(step);
      return { ...step, key: writable(this.prefix === "" ? step.key : this.key(step.key), options) };
    };
    return { compares: compares.map(moveRange), success: success.map(move), failure: failure.map(move) };
  }

  #inside(range: KeyRange): KeyRange {
    if (this.prefix === "") return range;
    if (isOneKey(range)) return oneKey(this.key(range.start));
    const end = isToTheEnd(range) ? keysWithPrefix(this.#bytes).end : this.#prefixed(range.end);
    return { start: this.#prefixed(range.start), end };
  }

  #prefixed(key: Uint8Array): Uint8Array {
    return Buffer.concat([this.#bytes, key]);
  }
}
