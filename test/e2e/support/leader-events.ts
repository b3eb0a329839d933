import { EventEmitter, once } from "node:events";
import { followStream } from "../../../src/client/admin/event-stream.ts";
import { withMemberUrl } from "./member-connection.ts";
import type { PaxosUnderTest } from "./paxos-under-test.ts";
import { BoundError } from "./until.ts";

/** An election, and when its winner's event arrived here. */
export interface Elected {
  readonly leader: string;
  readonly atMs: number;
}

/** Detects elections from the members' own event streams, independently of the controller. */
export class LeaderEvents {
  readonly #stop = new AbortController();
  readonly #news = new EventEmitter();
  readonly #elected: Elected[] = [];
  readonly #streams: readonly Promise<void>[];
  #open = 0;

  constructor(cluster: PaxosUnderTest) {
    this.#streams = cluster.pods.map(({ metadata }) => this.#follow(cluster, metadata?.name ?? ""));
  }

  /** Resolves when the streams of all members are open. */
  async listening(boundMs: number): Promise<void> {
    await this.#until("the event streams of all members are open", boundMs, () =>
      this.#open === this.#streams.length ? true : undefined,
    );
  }

  /** Resolves with the first election that a member other than `old` won. */
  next(old: string, boundMs: number): Promise<Elected> {
    return this.#until("an election is won", boundMs, () => this.#elected.find(({ leader }) => leader !== old));
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.all(this.#streams);
  }

  async #until<T>(what: string, boundMs: number, find: () => T | undefined): Promise<T> {
    const late = AbortSignal.timeout(boundMs);
    for (;;) {
      const found = find();
      if (found !== undefined) return found;
      const more = await once(this.#news, "more", { signal: late }).then(
        () => true,
        () => false,
      );
      if (!more) throw new BoundError(`${what}: not within ${boundMs} ms`);
    }
  }

  #follow(cluster: PaxosUnderTest, pod: string): Promise<void> {
    return withMemberUrl(cluster.pod(pod), (url) =>
      followStream({
        url: `${url}/v1/events`,
        keys: cluster.keys,
        signal: this.#stop.signal,
        onOpen: () => {
          this.#open += 1;
          this.#news.emit("more");
        },
        onEvent: ({ type }) => {
          if (type === "electionWon") this.#elected.push({ leader: pod, atMs: performance.now() });
          this.#news.emit("more");
        },
      }),
    );
  }
}
