import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { defaultFetch, readBody } from "../../security/credentials/authenticated-fetch.ts";
import { noAnswer, requireOk } from "../../engine/calls/http-call.ts";
import { EitherSignal } from "../../base/time/abort-signals.ts";

export interface Download {
  readonly url: URL;
  /** The cluster's keys; null if it has none. */
  readonly keys: KeyRing | null;
  /** How long to wait for each part of the response, in milliseconds. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

/**
 * Streams a response of any size. Throws the error that the member responds with, and `SYNOD_ERR_UNREACHABLE` if there
 * is no response or it is truncated.
 */
export async function* download(options: Download): AsyncGenerator<Uint8Array, void, undefined> {
  const { url, timeoutMs, keys } = options;
  const abort = new EitherSignal(options.signal);
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => abort.abort());
  const late = setTimeout(() => abort.abort(new DOMException("", "TimeoutError")), timeoutMs);
  cleanUp.adopt(late, clearTimeout);
  try {
    const response = await defaultFetch(keys)(url.href, { signal: abort.signal });
    const { status, headers } = response;
    if (status < 200 || status > 299) requireOk(url, { status, headers, body: await readBody(response) });
    for await (const part of response.body ?? []) {
      late.refresh();
      yield part;
    }
  } catch (error) {
    throw noAnswer({ method: "GET", url, timeoutMs }, error);
  }
}
