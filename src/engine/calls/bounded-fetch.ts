import { SynodError } from "../../base/errors/synod-error.ts";
import type { Fetch } from "../../security/credentials/authenticated-fetch.ts";

/** The default limit for a response body: several times the size of a member's status in the largest cluster. */
const MAX_ANSWER_BYTES = 256 * 1024;

/** Wraps `fetch` to refuse response bodies over `maxBytes`, because any program may listen at a member's address. */
export function boundedFetch(fetch: Fetch, maxBytes = MAX_ANSWER_BYTES): Fetch {
  return async (url, init) => {
    const response = await fetch(url, init);
    if (response.body === null) return response;
    const parts: Uint8Array[] = [];
    let bytes = 0;
    for await (const part of response.body) {
      bytes += part.length;
      if (bytes > maxBytes)
        throw new SynodError(
          "SYNOD_ERR_BAD_REQUEST",
          `${new URL(url).host} does not answer like a synod member. Its answer is too long.`,
        );
      parts.push(part);
    }
    return { status: response.status, headers: response.headers, body: parts };
  };
}
