import { printNotice } from "../output.ts";
import { fetchWithoutCredentials } from "../../security/credentials/authenticated-fetch.ts";
import { EitherSignal } from "../../base/time/abort-signals.ts";

/** The timeout of one health check, as a fraction of the lease's TTL. Two checks can fail before the lease expires. */
const TIMEOUT = 1 / 6;

/** Returns a function that requests the URL and resolves to true if the response has a 2xx status. */
export function healthCheck(url: string, ttlMs: number): () => Promise<boolean> {
  let wasHealthy = true;
  return async () => {
    const reason = await problemOf(url, Math.ceil(ttlMs * TIMEOUT));
    if (reason === null && !wasHealthy) printNotice(`synod: ${url} is healthy again.\n`);
    if (reason !== null && wasHealthy) printNotice(`synod: ${url} is not healthy: ${reason}.\n`);
    wasHealthy = reason === null;
    return wasHealthy;
  };
}

async function problemOf(url: string, timeoutMs: number): Promise<string | null> {
  const over = new EitherSignal(AbortSignal.timeout(timeoutMs));
  try {
    const { status } = await fetchWithoutCredentials(url, { signal: over.signal });
    return status >= 200 && status < 300 ? null : `status ${status}`;
  } catch (error) {
    const { message, cause } = error as Error & { cause?: { code?: string } };
    return cause?.code ?? message.replace(/\.$/, "");
  } finally {
    // Abort the request: only the status matters, and the response body may never end.
    over.abort();
  }
}
