import type { AccessFile } from "../../security/access/access-file.ts";
import type { Clock } from "../../base/time/clock.ts";
import type { KubeClient } from "../kube/client.ts";
import { KubeError } from "../kube/kube-error.ts";

/** The issuer and keys that let members verify ServiceAccount tokens without calling the API server. */
export type IssuerKeys = Required<Pick<AccessFile, "issuer" | "tokenKeys">>;

/** How long the response is cached. All clusters share the cache. */
const CACHE_MS = 5_000;

/** Reads the API server's public signing keys. By default, every ServiceAccount may do that. */
export class TokenIssuer {
  readonly #client: KubeClient;
  readonly #clock: Clock;
  #latest: { readonly atMs: number; readonly keys: Promise<IssuerKeys | null> } | null = null;

  constructor(client: KubeClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** The API server's token issuer and signing keys, cached for `CACHE_MS`. Null if it does not provide them. */
  keys(): Promise<IssuerKeys | null> {
    const atMs = this.#clock.nowMs();
    if (this.#latest === null || atMs - this.#latest.atMs >= CACHE_MS) this.#latest = { atMs, keys: this.#read() };
    return this.#latest.keys;
  }

  async #read(): Promise<IssuerKeys | null> {
    try {
      const [{ issuer = "" }, { keys = [] }] = await Promise.all([
        this.#client.document<{ issuer?: string }>("/.well-known/openid-configuration"),
        this.#client.document<{ keys?: { kid?: string }[] }>("/openid/v1/jwks"),
      ]);
      if (issuer === "" || keys.length === 0) return null;
      // Sort the signing keys, because replicas of the API server may list them in different orders.
      return { issuer, tokenKeys: { keys: keys.toSorted((a, b) => (a.kid ?? "").localeCompare(b.kid ?? "")) } };
    } catch (error) {
      if (error instanceof KubeError) return null;
      throw error;
    }
  }
}
