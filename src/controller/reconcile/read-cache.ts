import type { KubernetesObject } from "@kubernetes/client-node";
import type { Clock } from "../../base/time/clock.ts";
import type { KubeClient } from "../kube/client.ts";
import type { Place } from "../kube/resources.ts";
import { KIND } from "../resource/paxos-cluster.ts";
import { namespaceIn } from "../resource/names.ts";

export type Reader = Pick<KubeClient, "get" | "list">;

/**
 * On average, idle clusters repeat one read of each group in this time. So the load on the API server does not grow
 * with the number of clusters and objects. A watch reports the changes of the last group.
 */
const READ_EVERY_MS = { secrets: 8_000, unwatched: 8_000, watched: 20_000 };

type Group = keyof typeof READ_EVERY_MS;

interface Read {
  readonly atMs: number;
  readonly answer: Promise<unknown>;
  group: Group;
}

/** Remembers what each cluster's last pass has read, so that the check of an idle cluster needs few requests. */
export class ReadMemory {
  readonly #client: Reader;
  readonly #clock: Clock;
  readonly #clusters = new Map<string, Map<string, Read>>();

  constructor(client: Reader, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** A reader that always asks the API server, and remembers the answers. */
  fresh(key: string): Reader {
    const reads = new Map<string, Read>();
    this.#clusters.set(key, reads);
    return this.#reader(reads, () => 0);
  }

  /** A reader that repeats only the reads that are due. Null if nothing is remembered. */
  remembered(key: string): Reader | null {
    const reads = this.#clusters.get(key);
    if (reads === undefined) return null;
    const counts = { secrets: 0, unwatched: 0, watched: 0 };
    // Each namespace has an equal share, so that its many objects do not make the others' stale.
    const namespaces = Map.groupBy(this.#clusters, ([other]) => namespaceIn(other));
    for (const [, each] of namespaces.get(namespaceIn(key)) ?? [])
      for (const { group } of each.values()) counts[group] += namespaces.size;
    return this.#reader(reads, (group) => counts[group] * READ_EVERY_MS[group]);
  }

  forget(key: string): void {
    this.#clusters.delete(key);
  }

  #reader(reads: Map<string, Read>, maxAgeMs: (group: Group) => number): Reader {
    const read = async <T extends object | null>(place: Place, query: unknown, ask: () => Promise<T>): Promise<T> => {
      const id = JSON.stringify([place, query]);
      const atMs = this.#clock.nowMs();
      const known = reads.get(id);
      if (known !== undefined && atMs - known.atMs < maxAgeMs(known.group)) return known.answer as Promise<T>;
      const next: Read & { answer: Promise<T> } = { atMs, answer: ask(), group: "unwatched" };
      reads.set(id, next);
      next.group = groupOf(place, await next.answer);
      return next.answer;
    };
    return {
      get: (place, trim) => read(place, trim?.name, () => this.#client.get(place, trim)),
      list: (place, query, trim) => read(place, query, () => this.#client.list(place, query, trim)),
    };
  }
}

function groupOf({ kind, name }: Place, answer: KubernetesObject | null): Group {
  if (kind === "Secret") return "secrets";
  if (name === undefined) return kind === "Event" ? "unwatched" : "watched";
  const owned = answer?.metadata?.ownerReferences?.some((owner) => owner.kind === KIND) === true;
  return kind === KIND || owned ? "watched" : "unwatched";
}
