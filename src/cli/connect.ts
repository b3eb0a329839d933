import { RawClient } from "../client/raw-client.ts";
import { clientEndpoints, reportOnce } from "./endpoint.ts";

/** A client for a command that works with bytes and whole records. It says on standard error why it waits. */
export function connectRaw(endpoint: string | undefined, onWarning = reportOnce()): RawClient & AsyncDisposable {
  const client = new RawClient({ endpoints: clientEndpoints(endpoint) });
  client.calls.events.on("warning", onWarning);
  return Object.assign(client, { [Symbol.asyncDispose]: () => client.calls.close() });
}
