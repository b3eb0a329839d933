import { Shares } from "../../base/fair-shares.ts";
import { limitReached } from "../../base/limit-reached.ts";
import type { ByteReader } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { LIMITS } from "../../base/limits.ts";
import { numberMap, type OrderedMap } from "../../engine/state/ordered-map.ts";
import type { FrozenTable, StateTable } from "../../engine/state/state-table.ts";
import type { EtcdPrincipal } from "./etcd-principal.ts";
import { readName } from "./user-change.ts";

/** A login. The state holds only the token's hash, so a stolen backup cannot be used to log in. */
export interface Token extends EtcdPrincipal {
  readonly hash: string;
  /** The expiry set at login, in milliseconds since 1970. A use extends the token only in the memory of that member. */
  readonly expiresAtMs: number;
}

/**
 * The most login tokens. At this limit, a login evicts the oldest token of the user who has the most, whose client then
 * logs in again.
 */
export const MAX_TOKENS = LIMITS.logInTokens.value;

/**
 * Evicting a login token older than this (etcd's default token lifetime) does not count as reaching a limit. Such
 * evictions are routine: expired tokens stay in the table, so it always fills up in the end.
 */
const ROUTINE_AGE_MS = 300_000;
/**
 * If no user has more tokens than this, the oldest token of any user is evicted. Otherwise the tokens of former users
 * would stay forever.
 */
const FEW_TOKENS = 100;
const RECORD_KIND = 10;
/** The approximate size of a token, in bytes. */
const TOKEN_BYTES = 256;

/** The tokens of etcd's users. They are replicated, so a token is valid on every member and after a restart. */
export class TokenTable implements StateTable {
  readonly recordKind = RECORD_KIND;
  readonly #byAge: OrderedMap<number, Token> = numberMap();
  readonly #byHash = new Map<string, Token>();
  #shares = new Shares();
  #next = 0;

  get size(): number {
    return this.#byAge.size;
  }

  /** The table's approximate memory use, in bytes. */
  get bytes(): number {
    return this.size * TOKEN_BYTES;
  }

  /** Looks up a token by its hash. The token may have expired, and its user may have been deleted. */
  get(hash: string): Token | undefined {
    return this.#byHash.get(hash);
  }

  add(token: Token): void {
    if (this.#byHash.has(token.hash)) return;
    if (this.size === MAX_TOKENS) this.#makeRoomFor(token);
    this.#byAge.set(this.#next++, token);
    this.#byHash.set(token.hash, token);
    this.#shares.add(token.user, 1);
  }

  #makeRoomFor(newest: Token): void {
    const { largest } = this.#shares;
    const allHaveFew = this.#shares.of(largest) <= FEW_TOKENS;
    for (const [age, { hash, user, expiresAtMs }] of this.#byAge.entries()) {
      if (user !== largest && !allHaveFew) continue;
      // Report the limit only if the evicted token is recent. Both tokens got the same lifetime, so the difference
      // between their expiry times is its age.
      if (newest.expiresAtMs - expiresAtMs < ROUTINE_AGE_MS) limitReached("logInTokens");
      this.#byHash.delete(hash);
      this.#byAge.delete(age);
      return this.#shares.add(user, -1);
    }
  }

  clear(): void {
    this.#byAge.clear();
    this.#byHash.clear();
    this.#shares = new Shares();
  }

  freeze(): FrozenTable {
    const tokens = this.#byAge.clone();
    return {
      size: tokens.size,
      *writeRecords(writer) {
        const scratch = new ByteWriter();
        for (const { hash, user, revision, expiresAtMs } of tokens.values()) {
          scratch.reset().u8(RECORD_KIND).text(hash).text(user).u53(revision).u53(expiresAtMs);
          yield void writer.bytes(scratch.view());
        }
      },
    };
  }

  readRecord(reader: ByteReader): void {
    this.add({ hash: reader.text(), user: readName(reader), revision: reader.u53(), expiresAtMs: reader.u53() });
  }
}
