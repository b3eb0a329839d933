import { buffer } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { type ArchiveReport, type Archiving, decodePage, type LogPage } from "../../api/archiving.ts";
import { send } from "../../engine/calls/http-call.ts";
import { CLUSTER_HEADER } from "../../api/other-cluster.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { download } from "../../client/admin/download.ts";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { defaultFetch } from "../../security/credentials/authenticated-fetch.ts";
import type { Position } from "../../store/position.ts";

/**
 * If a member has not answered a read of the log after this long, the archiver asks the next member too. A frozen
 * member thus uses only one of the five seconds within which a write must be archived.
 */
const PATIENCE_MS = 1_000;
/**
 * Timeouts: a download of the log or of a backup fails if the member sends nothing for this long. The archiver's
 * reports to the cluster use the timeout `log` too.
 */
const SILENCE_MS = { log: 5_000, backup: 30_000 };
/** Even a single endpoint is tried this often, because a load balancer may lead to another member each time. */
const MIN_ATTEMPTS = 3;

/** Where the members are, and the cluster keys. Both are read for each request, so that a change needs no restart. */
export interface Access {
  endpoints(): readonly string[];
  keys(): Promise<KeyRing | null>;
}

export function continues({ outcome, cluster }: LogPage, own: string): boolean {
  return cluster === own && (outcome === "complete" || outcome === "partial");
}

/** An archiver's calls to a cluster. It stays with a member for as long as that one serves the log. */
export class ArchiverClient {
  readonly #access: Access;
  #current = "";

  constructor(access: Access) {
    this.#access = access;
  }

  /**
   * Reads the log after a position. Without `after`, it reads only the cluster's current position. The page reports a
   * gap, a fork or another cluster only if no member can continue the log. Throws the first error if no member has a
   * quorum.
   */
  async read(after?: { readonly cluster: string; readonly end: Position }): Promise<LogPage> {
    const { slot, revision, checksum } = after?.end ?? {};
    const path = after === undefined ? "/v1/log" : `/v1/log?slot=${slot}&revision=${revision}&checksum=${checksum}`;
    const answers: { readonly url: string; readonly page: LogPage }[] = [];
    const errors: unknown[] = [];
    const calls: Promise<unknown>[] = [];
    const found = new AbortController();
    const isGood = (page: LogPage): boolean => after === undefined || continues(page, after.cluster);
    const ask = async (url: string): Promise<void> => {
      const page = pageIn(await buffer(this.#download(new URL(path, url), SILENCE_MS.log, found.signal)), url);
      answers.push({ url, page });
      if (isGood(page)) found.abort();
    };
    for (const url of this.#inOrder()) {
      if (found.signal.aborted) break;
      calls.push(ask(url).catch((error: unknown) => errors.push(error)));
      await Promise.race([calls.at(-1), pause(PATIENCE_MS, null, { ref: false })]);
    }
    await Promise.all(calls);
    const best =
      answers.find(({ page }) => isGood(page)) ??
      answers.find(({ page }) => page.cluster === after?.cluster) ??
      answers[0];
    if (best === undefined) throw errors[0];
    this.#current = best.url;
    return best.page;
  }

  backup(signal: AbortSignal): AsyncIterable<Uint8Array> {
    return this.#download(new URL("/v1/backup", this.#inOrder()[0]), SILENCE_MS.backup, signal);
  }

  async report(cluster: string, report: ArchiveReport): ReturnType<Archiving["report"]> {
    const { body } = await send({
      method: "POST",
      url: new URL("/v1/archive", this.#inOrder()[0]),
      headers: { "content-type": "application/json", [CLUSTER_HEADER]: cluster },
      body: Buffer.from(JSON.stringify(report)),
      timeoutMs: SILENCE_MS.log,
      fetch: defaultFetch(await this.#access.keys()),
    });
    return JSON.parse(body.toString()) as { leaderMs: number };
  }

  async *#download(url: URL, timeoutMs: number, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    yield* download({ url, keys: await this.#access.keys(), timeoutMs, signal });
  }

  #inOrder(): string[] {
    const urls = this.#access.endpoints();
    const first = Math.max(0, urls.indexOf(this.#current));
    return Array.from(
      { length: Math.max(MIN_ATTEMPTS, urls.length) },
      (_, at) => urls[(first + at) % urls.length] as string,
    );
  }
}

function pageIn(bytes: Uint8Array, url: string): LogPage {
  try {
    return decodePage(bytes);
  } catch {
    throw new SynodError("SYNOD_ERR_UNREACHABLE", `${url} sent no log. It may not be a synod member.`);
  }
}
