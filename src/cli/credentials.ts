import { resolve } from "node:path";
import type { Command } from "commander";
import { defaultCredentials, endpointsIn, setDefaultCredentials } from "../security/credentials/credentials.ts";
import { callKeys, isSecureLocalCluster } from "./endpoint.ts";
import type { EndpointFlags, KeyFlags } from "./shared-options.ts";
import { addVariable } from "./child-command/environment.ts";
import { parseEndpoints } from "./value-parsers.ts";

/** Chooses the credentials for all connections of a command: a credentials directory, or else the cluster key. */
export async function useCredentials(command: Command): Promise<void> {
  const flags = command.opts<EndpointFlags & KeyFlags & { readonly credentials?: string }>();
  if (flags.credentials !== undefined) {
    setDefaultCredentials(flags.credentials);
    // A command under a lock must write as the principal that holds the lock.
    addVariable("SYNOD_CREDENTIALS", resolve(flags.credentials));
  }
  const credentials = defaultCredentials();
  if (credentials !== undefined) {
    const endpoints = flags.endpoint === undefined ? endpointsIn(credentials) : undefined;
    if (endpoints !== undefined) command.setOptionValue("endpoint", readUrlFile(endpoints, command));
    return;
  }
  const keys = await callKeys(flags, flags.endpoint);
  const isGiven = (flags.keyDir ?? process.env["SYNOD_KEY_DIR"]) !== undefined;
  // A local cluster needs its key for reads and writes only with `synod dev --secure`.
  if (keys !== null && (isGiven || (await isSecureLocalCluster(flags.endpoint)))) setDefaultCredentials({ keys });
}

/** Commander prints the errors of a parser only if it has called that parser itself. */
function readUrlFile(text: string, command: Command): string {
  try {
    return parseEndpoints(text);
  } catch (error) {
    return command.error(`error: the file url in the credentials directory is invalid. ${(error as Error).message}`);
  }
}
