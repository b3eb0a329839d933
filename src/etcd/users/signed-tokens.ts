import type { KeyObject } from "node:crypto";
import { type JWTPayload, jwtVerify, SignJWT } from "jose";
import { limitReached } from "../../base/limit-reached.ts";
import { LIMITS } from "../../base/limits.ts";
import { MAX_NAME_BYTES, type EtcdPrincipal } from "../../store/etcd-users/etcd-principal.ts";
import { MAX_TOKENS } from "../../store/etcd-users/token-table.ts";
import { Code } from "../../net/grpc/call.ts";
import { EtcdError } from "../errors.ts";
import { hashToken, type Tokens } from "./tokens.ts";
import { type Asker, ThreadPoolQueue } from "./thread-pool-queue.ts";

export interface JwtSettings {
  readonly algorithm: string;
  /** Null if somebody else signs the tokens. */
  readonly signingKey: KeyObject | null;
  readonly verifyingKey: KeyObject;
  readonly ttlMs: number;
}

type Login = EtcdPrincipal & { readonly expiresAtMs: number };

/** Issues and checks JWTs with etcd's claims, so that etcd and synod accept each other's tokens. */
export class SignedTokens implements Tokens {
  readonly #settings: JwtSettings;
  readonly #queue = new ThreadPoolQueue(LIMITS.tokenChecks.value, "tokenChecks");
  /** A cache of verified JWTs, keyed by the token's hash, oldest first. */
  readonly #verified = new Map<string, Login>();

  constructor(settings: JwtSettings) {
    this.#settings = settings;
  }

  async issue({ user, revision }: EtcdPrincipal, asker: Asker): Promise<string> {
    const { algorithm, signingKey, ttlMs } = this.#settings;
    if (signingKey === null)
      throw new EtcdError(Code.unknown, "auth: JWT token provider cannot sign tokens, because it has no private key");
    return this.#queue.run(asker, () =>
      // Round `exp` up to a whole second, or a token with a TTL of one second could expire before its first use.
      new SignJWT({ username: user, revision, exp: Math.ceil((Date.now() + ttlMs) / 1_000) })
        .setProtectedHeader({ alg: algorithm, typ: "JWT" })
        .sign(signingKey),
    );
  }

  principalOf(token: string): EtcdPrincipal | null {
    const login = this.#verified.get(hashToken(token));
    return login !== undefined && Date.now() < login.expiresAtMs ? login : null;
  }

  async verify(token: string, asker: Asker): Promise<void> {
    if (token.length > LIMITS.tokenBytes.value) return limitReached("tokenBytes");
    const { algorithm, verifyingKey } = this.#settings;
    await this.#queue.run(asker, async () => {
      const hash = hashToken(token);
      if (this.#verified.has(hash)) return;
      const verified = await jwtVerify(token, verifyingKey, { algorithms: [algorithm] }).catch(() => null);
      const login = loginOf(verified?.payload ?? {});
      if (login === null) return;
      if (this.#verified.size === MAX_TOKENS) this.#verified.delete(this.#verified.keys().next().value as string);
      this.#verified.set(hash, login);
    });
  }
}

function loginOf({ username: user, revision, exp = Infinity }: JWTPayload): Login | null {
  if (typeof user !== "string" || Buffer.byteLength(user) > MAX_NAME_BYTES) return null;
  if (typeof revision !== "number" || revision < 1) return null;
  return { user, revision: Math.min(Math.floor(revision), Number.MAX_SAFE_INTEGER), expiresAtMs: exp * 1_000 };
}
