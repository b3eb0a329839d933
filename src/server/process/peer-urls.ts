import type { Status } from "../../api/types.ts";
import type { MemberInfo } from "../../paxos/configuration.ts";

/** How long a peer's URL is used before the peer is asked again, in milliseconds. */
const CACHE_MS = 1_000;
/** How long a client waits for a peer's answer. A later answer serves the next client. */
const PATIENCE_MS = 1_000;
const DISCOVER_MS = 2_000;

export interface PeerUrlsDeps {
  /** The other members of the cluster. */
  peers(): readonly MemberInfo[];
  /** Null if the peer does not respond. */
  askStatus(peer: MemberInfo): Promise<Pick<Status, "id" | "etcd"> | null>;
}

interface Question {
  /** Resolves when the peer has responded, or after `PATIENCE_MS`. */
  readonly over: Promise<void>;
  readonly askedMs: number;
}

/**
 * The URLs at which peers serve etcd's API. A peer that is down keeps its last known URL, because clients drop members
 * that have none: `etcdctl endpoint health --cluster` would not even mention it. So each peer is asked while it is up,
 * before any client needs its URL.
 */
export class PeerUrls {
  readonly #deps: PeerUrlsDeps;
  readonly #questions = new Map<string, Question>();
  readonly #urls = new Map<string, string | null>();
  readonly #timer = setInterval(() => this.#discover(), DISCOVER_MS).unref();

  constructor(deps: PeerUrlsDeps) {
    this.#deps = deps;
  }

  /** Null if the peer has no such URL, or has never responded. */
  async get(id: string): Promise<string | null> {
    const peer = this.#deps.peers().find((each) => each.id === id);
    if (peer === undefined) return null;
    const last = this.#questions.get(id);
    const question = last !== undefined && performance.now() - last.askedMs < CACHE_MS ? last : this.#ask(peer);
    this.#questions.set(id, question);
    await question.over;
    return this.#urls.get(id) ?? null;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #ask(peer: MemberInfo): Question {
    const late = new Promise<void>((resolve) => void setTimeout(resolve, PATIENCE_MS).unref());
    return { over: Promise.race([this.#learn(peer), late]), askedMs: performance.now() };
  }

  async #learn(peer: MemberInfo): Promise<void> {
    const status = await this.#deps.askStatus(peer).catch(() => null);
    if (status?.id === peer.id) this.#urls.set(peer.id, status.etcd ?? null);
  }

  #discover(): void {
    const ids = new Set<string>(this.#deps.peers().map(({ id }) => id));
    for (const id of this.#questions.keys()) if (!ids.has(id)) this.#questions.delete(id);
    for (const id of this.#urls.keys()) if (!ids.has(id)) this.#urls.delete(id);
    for (const id of ids) if (!this.#urls.has(id)) void this.get(id);
  }
}
