// The full client libraries for commands. They are kept out of `connect.ts`, because they take longer to load.
import { AdminClient } from "../client/admin/admin.ts";
import { SynodClient } from "../client/client.ts";
import type { RetryOptions } from "../engine/calls/http-retry.ts";
import { callKeys, chooseEndpoint, clientEndpoints, reportOnce, retryFor } from "./endpoint.ts";
import type { EndpointFlags, KeyFlags } from "./shared-options.ts";

/** The library's client for a command. It says on standard error why it waits. */
export function connect(endpoint: string | undefined): SynodClient {
  const client = new SynodClient({ endpoints: clientEndpoints(endpoint) });
  client.on("warning", reportOnce());
  return client;
}

/** The client for a command that administers a cluster. */
export async function connectAdmin(flags: EndpointFlags & KeyFlags, retry?: RetryOptions): Promise<AdminClient> {
  const keys = await callKeys(flags, flags.endpoint);
  return new AdminClient(() => chooseEndpoint(flags.endpoint), { keys, retry: retryFor(flags.endpoint, retry) });
}
