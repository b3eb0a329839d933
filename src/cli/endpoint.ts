import { DEFAULT_CALL_TIMEOUT_MS, DEFAULT_DEV_DIRECTORY } from "../base/defaults.ts";
import type { KeyRing } from "../security/cluster-key/key-ring.ts";
import { defaultCredentials, loadCredentials } from "../security/credentials/credentials.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { KeyFlags } from "./shared-options.ts";
import { localKeyDir, readClusterFile } from "../local/cluster-file.ts";
import { chooseAmong } from "../client/admin/choose-member.ts";
import { retry, type RetryOptions } from "../engine/calls/http-retry.ts";

/** The keys the user specified, or else the local cluster's keys if `--endpoint` targets it. Null if there are none. */
export async function callKeys(flags: KeyFlags, endpoint: string | undefined): Promise<KeyRing | null> {
  const keyDir = localKeyDir(endpoint);
  const given = await givenKeys(flags);
  // Fall back on the local cluster's key only if the user gave neither keys nor a credentials directory.
  if (given !== null || keyDir === undefined || typeof defaultCredentials() === "string") return given;
  return givenKeys({ keyDir });
}

/** Remembers the warnings about readable keys, because a command may read its keys twice but should warn once. */
const warned = new Set<string>();

/** The keys specified by the flags or SYNOD_KEY_DIR, or null. Warns if other users can read them. */
export async function givenKeys(flags: KeyFlags): Promise<KeyRing | null> {
  const keyDir = flags.keyDir ?? process.env["SYNOD_KEY_DIR"];
  if (!keyDir) return null;
  const { followKeyDir, keyPaths, warningsAboutKeys } = await import("../security/cluster-key/key-directory.ts");
  const keys = await followKeyDir(keyDir);
  for (const warning of await warningsAboutKeys(keyPaths(keyDir))) {
    if (!warned.has(warning)) process.stderr.write(`warning: ${warning}\n`);
    warned.add(warning);
  }
  return keys;
}

/** Whether these endpoints target a local cluster whose `access.json` says `Require`, as with `synod dev --secure`. */
export async function isSecureLocalCluster(endpoint: string | undefined): Promise<boolean> {
  const { SecurityFiles } = await import("../security/access/tls-and-access-files.ts");
  return (await SecurityFiles.read(localKeyDir(endpoint))).access?.clients === "Require";
}

/**
 * Picks the best of the given endpoints. If none are given, picks a node of the local cluster in the default directory.
 */
export async function chooseEndpoint(given: string | undefined): Promise<string> {
  const urls = clientEndpoints(given);
  const [only] = urls;
  if (given !== undefined && only !== undefined && urls.length === 1) return only;
  const chosen = await chooseAmong(urls);
  if (chosen !== null) return chosen;
  const credentials = defaultCredentials();
  // If a bad credentials directory is why no member answered, throw that error instead.
  if (typeof credentials === "string") await loadCredentials(credentials);
  const members = given === undefined ? "node of the local cluster" : "member at the given endpoints";
  throw new SynodError("SYNOD_ERR_UNREACHABLE", `No ${members} answers.`);
}

/**
 * Returns a printer for errors that the client retries. It prints each error code only once, but every error about
 * reaching a different cluster.
 */
export function reportOnce(print = (line: string): unknown => process.stderr.write(line)): (error: SynodError) => void {
  const reported = new Set<string>();
  return ({ code, message, details }) => {
    if (details?.["cluster"] !== undefined) return void print(`synod: ${code}: ${message}\n`);
    if (!reported.has(code)) print(`synod: still trying. ${code}: ${message}\n`);
    reported.add(code);
  };
}

/** Makes HTTP calls wait for the cluster as the client does. Throws at once if there is no endpoint to wait for. */
export function retryFor(given: string | undefined, own?: RetryOptions): RetryOptions {
  clientEndpoints(given);
  return { forMs: DEFAULT_CALL_TIMEOUT_MS, onRetry: reportOnce(), ...own };
}

/** Retries `call`, which must be safe to repeat. Each attempt may go to another member. */
export function callMember<T>(given: string | undefined, call: (url: string) => Promise<T>, own?: RetryOptions) {
  return retry(retryFor(given, own), async () => call(await chooseEndpoint(given)));
}

/** The given endpoints, or else all running nodes of the local cluster, for a client that fails over between them. */
export function clientEndpoints(given: string | undefined): readonly string[] {
  if (given !== undefined) return given.split(",");
  const { nodes } = readClusterFile(DEFAULT_DEV_DIRECTORY, "name a member with --endpoint or SYNOD_ENDPOINT");
  const running = nodes.filter((node) => node.state === "running");
  if (running.length === 0) throw new SynodError("SYNOD_ERR_UNREACHABLE", "No node of the local cluster is running.");
  return running.map(({ url }) => url);
}
