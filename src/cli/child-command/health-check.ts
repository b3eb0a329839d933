import { fetchWithoutCredentials } from "../../security/credentials/fetch-with.ts";

/** A check takes at most this fraction of the TTL, so that two can fail before the lease ends. */
const TIMEOUT = 1 / 6;

/** Returns a function that requests the URL and resolves to true if the response has a 2xx status. */
export function healthCheck(url: string, ttlMs: number): () => Promise<boolean> {
  let wasHealthy = true;
  return async () => {
    const reason = await problemOf(url, Math.ceil(ttlMs * TIMEOUT));
    if (reason === null && !wasHealthy) process.stderr.write(`synod: ${url} is healthy again.\n`);
    if (reason !== null && wasHealthy) process.stderr.write(`synod: ${url} is not healthy: ${reason}.\n`);
    wasHealthy = reason === null;
    return wasHealthy;
  };
}

async function problemOf(url: string, timeoutMs: number): Promise<string | null> {
  try {
    const response = await fetchWithoutCredentials(url, { signal: AbortSignal.timeout(timeoutMs) });
    await response.body?.cancel();
    return response.ok ? null : `status ${response.status}`;
  } catch (error) {
    const { message, cause } = error as Error & { cause?: { code?: string } };
    return cause?.code === undefined ? message : `${message} (${cause.code})`;
  }
}
