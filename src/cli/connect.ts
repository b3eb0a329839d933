import type { SynodError } from "../base/errors/synod-error.ts";
import { SynodClient } from "../client/client.ts";
import { RawClient } from "../client/raw-client.ts";
import { clientEndpoints, callKeys, chooseEndpoint } from "./endpoint.ts";
import { AdminClient } from "../client/admin/admin.ts";
import type { EndpointFlags, KeyFlags } from "./shared-options.ts";
import type { RetryOptions } from "../engine/calls/http-retry.ts";
import { DEFAULT_CALL_TIMEOUT_MS } from "../base/defaults.ts";

/** A client for a command. It says on standard error why it waits. */
export function connect(endpoint: string | undefined): SynodClient {
  const client = new SynodClient({ endpoints: clientEndpoints(endpoint) });
  client.on("warning", reportOnce());
  return client;
}

/**
 * Returns a printer for errors that the client retries. It prints each error code only once, but every error about
 * reaching a different cluster.
 */
export function reportOnce(): (error: SynodError) => void {
  const reported = new Set<string>();
  return ({ code, message, details }) => {
    if (details?.["cluster"] !== undefined) return void process.stderr.write(`synod: ${code}: ${message}\n`);
    if (!reported.has(code)) process.stderr.write(`synod: still trying. ${code}: ${message}\n`);
    reported.add(code);
  };
}

/** Like `connect`, for a command that works with bytes and whole records. */
export function connectRaw(endpoint: string | undefined): RawClient & AsyncDisposable {
  const client = new RawClient({ endpoints: clientEndpoints(endpoint) });
  client.calls.events.on("warning", reportOnce());
  return Object.assign(client, { [Symbol.asyncDispose]: () => client.calls.close() });
}

/** The client for a command that administers a cluster. */
export async function connectAdmin(
  flags: EndpointFlags & KeyFlags,
  retry: RetryOptions = { forMs: DEFAULT_CALL_TIMEOUT_MS },
): Promise<AdminClient> {
  return new AdminClient(() => chooseEndpoint(flags.endpoint), { keys: await callKeys(flags, flags.endpoint), retry });
}
