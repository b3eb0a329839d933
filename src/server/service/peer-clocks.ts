import { exchange, type Fetch } from "../../engine/calls/http-call.ts";
import type { PeerStatus } from "../../api/types.ts";

/** How often to compare a peer's clock with ours. Clocks drift slowly, so a rare check is enough. */
const ASK_EVERY_MS = 20_000;
/** The timeout for asking a peer for its time, which takes four round trips and no disk sync. */
const TIMEOUT_MS = 5_000;
/** Smaller clock skew is not reported, because token validation tolerates it. */
const REPORTED_SKEW_MS = 60_000;

/**
 * Compares the peers' clocks with this member's, using the `Date` header of a response. Consensus needs no clock, but a
 * member with a wrong clock refuses valid tokens.
 */
export class PeerClocks {
  readonly #fetch: Fetch;
  readonly #peers = new Map<string, { askedMs: number; skewMs: number }>();
  readonly #closed = new AbortController();

  constructor(fetch: Fetch) {
    this.#fetch = fetch;
  }

  /** The `clockSkewMs` field for a peer's status. */
  statusOf(id: string): Pick<PeerStatus, "clockSkewMs"> {
    const clockSkewMs = this.#peers.get(id)?.skewMs ?? 0;
    return Math.abs(clockSkewMs) > REPORTED_SKEW_MS ? { clockSkewMs } : {};
  }

  /** Queries the linked peers that are due for a check, and forgets peers that are no longer linked. */
  update(peers: readonly PeerStatus[]): void {
    const linked = peers.filter(({ link }) => link === "up");
    for (const id of this.#peers.keys()) if (!linked.some((peer) => peer.id === id)) this.#peers.delete(id);
    for (const peer of linked) this.#ask(peer).catch(() => {});
  }

  close(): void {
    this.#closed.abort();
  }

  async #ask({ id, address }: PeerStatus): Promise<void> {
    const peer = this.#peers.get(id) ?? { askedMs: -Infinity, skewMs: 0 };
    if (performance.now() - peer.askedMs < ASK_EVERY_MS) return;
    this.#peers.set(id, peer);
    peer.askedMs = performance.now();
    const url = new URL(`https://${address}/healthz`);
    const { signal } = this.#closed;
    const { headers } = await exchange({ method: "GET", url, timeoutMs: TIMEOUT_MS, signal, fetch: this.#fetch });
    peer.skewMs = Date.parse(headers.get("date") ?? "") - Date.now();
  }
}
