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
    // Pass the credentials on to child commands. Under `synod lock`, they must write as the lock's holder.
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
  // Authenticate with the cluster key if the user gave one, or if the target is a `synod dev --secure` cluster.
  if (keys !== null && (isGiven || (await isSecureLocalCluster(flags.endpoint)))) setDefaultCredentials({ keys });
}

/** Parses the endpoints in the file `url` of a credentials directory. Reports invalid ones as a usage error. */
function readUrlFile(text: string, command: Command): string {
  try {
    return parseEndpoints(text);
  } catch (error) {
    return command.error(`error: the file url in the credentials directory is invalid. ${(error as Error).message}`);
  }
}
