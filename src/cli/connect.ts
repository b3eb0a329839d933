import { SynodClient } from "../client/client.ts";
import { RawClient } from "../client/raw-client.ts";
import { clientEndpoints, callKeys, chooseEndpoint, reportOnce, retryFor } from "./endpoint.ts";
import { AdminClient } from "../client/admin/admin.ts";
import type { EndpointFlags, KeyFlags } from "./shared-options.ts";
import type { RetryOptions } from "../engine/calls/http-retry.ts";

/** A client for a command. It says on standard error why it waits. */
export function connect(endpoint: string | undefined): SynodClient {
  const client = new SynodClient({ endpoints: clientEndpoints(endpoint) });
  client.on("warning", reportOnce());
  return client;
}

/** Like `connect`, for a command that works with bytes and whole records. */
export function connectRaw(endpoint: string | undefined, onWarning = reportOnce()): RawClient & AsyncDisposable {
  const client = new RawClient({ endpoints: clientEndpoints(endpoint) });
  client.calls.events.on("warning", onWarning);
  return Object.assign(client, { [Symbol.asyncDispose]: () => client.calls.close() });
}

/** The client for a command that administers a cluster. */
export async function connectAdmin(flags: EndpointFlags & KeyFlags, retry?: RetryOptions): Promise<AdminClient> {
  const keys = await callKeys(flags, flags.endpoint);
  return new AdminClient(() => chooseEndpoint(flags.endpoint), { keys, retry: retryFor(flags.endpoint, retry) });
}
