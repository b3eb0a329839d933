import type { JSONWebKeySet, JWTPayload, JWTVerifyGetKey } from "jose";
import { busyAtLimit } from "../../base/limit-errors.ts";
import { Shares, addressFlow } from "../../base/fair-shares.ts";
import { atLimit } from "../../base/limit-reached.ts";
import { LIMITS } from "../../base/limits.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { type AccessFile, sha256 } from "./access-file.ts";
import type { Principal, ServiceAccount } from "./principal.ts";

const MAX_TOKEN_CHARS = LIMITS.tokenBytes.value;
/**
 * The longest lifetime that a token may have. It is limited because members check tokens offline, so a deleted
 * ServiceAccount keeps its access until its token expires.
 */
const MAX_LIFETIME_S = 24 * 60 * 60;
/** How far the issuer's clock may be ahead of this member's. */
const CLOCK_TOLERANCE_S = 60;
const ALGORITHMS = ["RS256", "ES256", "ES384", "ES512"];
const MAX_CACHED = 4096;

/** Turns tokens into principals, for one version of `access.json`. */
export class Authenticator {
  readonly #file: AccessFile;
  readonly #nowMs: () => number;
  readonly #staticNames: ReadonlyMap<string, string>;
  /** Keyed by token hash. Only valid tokens are cached, so an attacker cannot evict entries. */
  readonly #verified = new Map<string, ServiceAccount>();
  readonly #checks = new Map<string, Promise<Principal>>();
  readonly #shares = new Shares();
  readonly #trust = new Map<string | undefined, string>();
  #keys: JWTVerifyGetKey | undefined;

  constructor(file: AccessFile, nowMs: () => number) {
    this.#file = file;
    this.#nowMs = nowMs;
    this.#staticNames = new Map(file.tokens?.map(({ sha256, name }) => [sha256, name]));
  }

  /** Throws or rejects with `SYNOD_ERR_UNAUTHENTICATED`, or `SYNOD_ERR_BUSY` if too many checks are in progress. */
  authenticate(token: string, address: string): Principal | Promise<Principal> {
    if (token.length > MAX_TOKEN_CHARS)
      throw atLimit("tokenBytes", refused(`it has more than ${MAX_TOKEN_CHARS} bytes. Use one with fewer claims`));
    const hash = sha256(token);
    const name = this.#staticNames.get(hash);
    if (name !== undefined) return { kind: "token", name, sha256: hash };
    const known = this.#verified.get(hash);
    if (known !== undefined) return this.#unlessExpired(known);
    if (this.#file.tokenKeys === undefined || !token.includes(".")) throw refused("this cluster does not know it");
    return this.#checks.get(hash) ?? this.#check(token, hash, addressFlow(address));
  }

  /** Whether this version of the file still accepts a principal's token, ignoring its expiry. */
  accepts(principal: Principal): boolean {
    if (principal.kind === "token") return this.#staticNames.get(principal.sha256) === principal.name;
    return principal.kind !== "serviceAccount" || principal.trust === this.trustIn(principal.keyId);
  }

  /** A hash of all the settings that determine whether tokens signed with this key are valid. */
  trustIn(keyId: string | undefined): string {
    const known = this.#trust.get(keyId);
    if (known !== undefined) return known;
    const { audience, local, issuer, tokenKeys } = this.#file;
    const keys = tokenKeys?.keys.filter((key) => keyId === undefined || ("kid" in key && key.kid === keyId));
    const trust = sha256(JSON.stringify([audience, local, issuer, keys]));
    this.#trust.set(keyId, trust);
    return trust;
  }

  #check(token: string, hash: string, flow: string): Promise<Principal> {
    if (!this.#shares.admits(flow, LIMITS.tokenChecks.value)) throw busyAtLimit("tokenChecks");
    const result = this.#verify(token)
      .then((account) => this.#remember(hash, account))
      .finally(() => {
        this.#checks.delete(hash);
        this.#shares.add(flow, -1);
      });
    this.#checks.set(hash, result);
    this.#shares.add(flow, 1);
    return result;
  }

  #remember(hash: string, account: ServiceAccount): ServiceAccount {
    const [oldest = ""] = this.#verified.keys();
    if (this.#verified.size >= MAX_CACHED) this.#verified.delete(oldest);
    this.#verified.set(hash, account);
    return account;
  }

  async #verify(token: string): Promise<ServiceAccount> {
    const [{ createLocalJWKSet }, { jwtVerify }] = await Promise.all([
      import("jose/jwks/local"),
      import("jose/jwt/verify"),
    ]);
    this.#keys ??= createLocalJWKSet(this.#file.tokenKeys as JSONWebKeySet);
    const { payload, protectedHeader } = await jwtVerify(token, this.#keys, {
      algorithms: ALGORITHMS,
      issuer: this.#file.issuer as string,
      requiredClaims: ["aud", "exp", "iat", "sub"],
      clockTolerance: CLOCK_TOLERANCE_S,
      currentDate: new Date(this.#nowMs()),
    }).catch((error: object) => Promise.reject(this.#explain(error)));
    const { aud, exp, iat, sub } = payload as Required<JWTPayload>;
    const [, namespace, name] = /^system:serviceaccount:([^:/]+):([^:/]+)$/.exec(sub) ?? [];
    if (namespace === undefined || name === undefined) throw refused("its subject is not a ServiceAccount");
    if (![aud].flat().some((one) => this.#isAudience(one, namespace))) throw this.#explain({ claim: "aud" });
    // Check the lifetime after the audience. A pod's default token fails both checks, and the wrong audience is the
    // more helpful error.
    if (exp - Math.min(iat, this.#nowMs() / 1000 + CLOCK_TOLERANCE_S) > MAX_LIFETIME_S)
      throw refused("it is valid for more than 24 hours");
    const keyId = protectedHeader.kid;
    const trust = this.trustIn(keyId);
    return this.#unlessExpired({ kind: "serviceAccount", namespace, name, expiresMs: exp * 1000, keyId, trust });
  }

  #isAudience(claimed: string, namespace: string): boolean {
    const { audience, local } = this.#file;
    return claimed === audience || (local?.namespace === namespace && claimed === local.audience);
  }

  #unlessExpired(account: ServiceAccount): ServiceAccount {
    if (account.expiresMs <= this.#nowMs()) throw this.#wrongTime("it expired at", account.expiresMs);
    return account;
  }

  /** Turns a JWT error of the `jose` library into ours. Its message is dropped, because it can quote the token. */
  #explain({ code, claim, payload }: { code?: string; claim?: string; payload?: JWTPayload }): SynodError {
    if (code === "ERR_JWT_EXPIRED") return this.#wrongTime("it expired at", Number(payload?.exp) * 1000);
    if (claim === "nbf") return this.#wrongTime("it is valid from", Number(payload?.nbf) * 1000);
    if (claim === "aud") return refused(`its audience is not ${this.#file.audience}`);
    if (claim !== undefined) return refused(`its ${claim === "iss" ? "issuer" : claim} is wrong or missing`);
    return refused(code === "ERR_JWKS_NO_MATCHING_KEY" ? "its signing key is unknown" : "it has no valid signature");
  }

  #wrongTime(what: string, timeMs: number): SynodError {
    const [time, now] = [timeMs, this.#nowMs()].map((ms) => new Date(ms).toJSON());
    return refused(`${what} ${time}, and this member's clock shows ${now}`);
  }
}

function refused(why: string): SynodError {
  return new SynodError("SYNOD_ERR_UNAUTHENTICATED", `The token was refused: ${why}.`);
}
