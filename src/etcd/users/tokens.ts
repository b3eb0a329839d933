import { hash, randomBytes } from "node:crypto";
import type { Command } from "../../store/commands.ts";
import type { StoreState } from "../../store/store-state.ts";
import type { EtcdPrincipal } from "../../store/etcd-users/etcd-principal.ts";
import type { Token } from "../../store/etcd-users/token-table.ts";
import type { Asker } from "./thread-pool-queue.ts";

const TOKEN_BYTES = 24;

interface LoginCall extends Asker {
  write(command: Command, principal: EtcdPrincipal): Promise<unknown>;
}

/** One kind of token, as etcd's `--auth-token` chooses it. */
export interface Tokens {
  /** Issues a login token for `principal`. The caller must already have verified the password. */
  issue(principal: EtcdPrincipal, context: LoginCall): Promise<string>;
  /** Null if the token is unknown or has expired. */
  principalOf(token: string, state: Pick<StoreState, "tokens">): EtcdPrincipal | null;
  /** Verifies a signed token. If its signature is valid, `principalOf` recognizes the token from then on. */
  verify?(token: string, asker: Asker): Promise<void>;
}

export function hashToken(token: string): string {
  return hash("sha256", token, "base64");
}

/** Random tokens in the replicated state. As in etcd, each use extends a token at the member that sees the use. */
export class SimpleTokens implements Tokens {
  readonly #ttlMs: number;
  readonly #extendedToMs = new WeakMap<Token, number>();

  constructor(ttlMs: number) {
    this.#ttlMs = ttlMs;
  }

  async issue(principal: EtcdPrincipal, context: LoginCall): Promise<string> {
    const token = randomBytes(TOKEN_BYTES).toString("base64url");
    const change = { kind: "logIn", tokenHash: hashToken(token), expiresAtMs: Date.now() + this.#ttlMs } as const;
    await context.write({ type: "changeUsers", change }, principal);
    return token;
  }

  principalOf(token: string, { tokens }: Pick<StoreState, "tokens">): EtcdPrincipal | null {
    const [login, nowMs] = [tokens.get(hashToken(token)), Date.now()];
    if (login === undefined || nowMs >= (this.#extendedToMs.get(login) ?? login.expiresAtMs)) return null;
    this.#extendedToMs.set(login, nowMs + this.#ttlMs);
    return login;
  }
}
