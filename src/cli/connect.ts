import type { SynodError } from "../base/errors/synod-error.ts";
import { SynodClient } from "../client/client.ts";
import { RawClient } from "../client/raw-client.ts";
import { clientEndpoints } from "./endpoint.ts";

/** A client for a command. It says on standard error why it waits. */
export function connect(endpoint: string | undefined): SynodClient {
  const client = new SynodClient({ endpoints: clientEndpoints(endpoint) });
  client.on("warning", reportOnce());
  return client;
}

/** For calls that retry: reports each kind of error once, and each meeting with another cluster. */
export function reportOnce(): (error: SynodError) => void {
  const reported = new Set<string>();
  return ({ code, message, details }) => {
    if (details?.["cluster"] !== undefined) return void process.stderr.write(`synod: ${code}: ${message}\n`);
    if (!reported.has(code)) process.stderr.write(`synod: still trying. ${code}: ${message}\n`);
    reported.add(code);
  };
}

/** The same for a command that works with bytes and whole records. */
export function connectRaw(endpoint: string | undefined): RawClient & AsyncDisposable {
  const client = new RawClient({ endpoints: clientEndpoints(endpoint) });
  client.calls.events.on("warning", reportOnce());
  return Object.assign(client, { [Symbol.asyncDispose]: () => client.calls.close() });
}
