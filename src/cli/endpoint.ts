import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { SecurityFiles } from "../access/security-files.ts";
import { readCallKeys } from "../auth/key-folder.ts";
import type { KeyRing } from "../auth/key-ring.ts";
import { defaultCredentials } from "../client/credentials.ts";
import { defaultFetch } from "../client/fetch-with.ts";
import { fetchStatus } from "../client/member-client.ts";
import { KEY_FOLDER } from "../dev-cluster/dev-folder.ts";
import { readJson } from "../dev-cluster/write-json.ts";
import { SynodError } from "../errors/synod-error.ts";
import type { KeyFlags } from "./options.ts";
import { DEFAULT_DEV_FOLDER } from "./values.ts";

interface ClusterFile {
  readonly manager: string;
  readonly nodes: readonly { readonly name: string; readonly url: string; readonly state: string }[];
}

/** Reads cluster.json of a running local cluster. Throws `SYNOD_ERR_UNREACHABLE` if none runs on the folder. */
export function readClusterFile(folder: string): ClusterFile {
  const value = readJson(join(folder, "cluster.json")) as Partial<ClusterFile> | null;
  if (typeof value?.manager === "string" && Array.isArray(value.nodes))
    return { manager: value.manager, nodes: value.nodes };
  throw new SynodError(
    "SYNOD_ERR_UNREACHABLE",
    `No local cluster is running in ${resolve(folder)}. Start one with \`synod dev\`, or name a member with --endpoint or SYNOD_ENDPOINT.`,
  );
}

/** The given keys, or those of the local cluster if a command with this `--endpoint` goes there; null for no keys. */
export async function callKeys(flags: KeyFlags, endpoint: string | undefined): Promise<KeyRing | null> {
  const keyFolder = localKeyFolder(endpoint);
  const given = await givenKeys(flags);
  // The key of the local cluster must not replace the identity that the user asked for.
  if (given !== null || keyFolder === undefined || typeof defaultCredentials() === "string") return given;
  return givenKeys({ keyFolder });
}

/**
 * The keys that the flags or SYNOD_KEY_FOLDER name, or null. The variable may name a missing folder, because members
 * and clients share an image.
 */
export async function givenKeys(flags: KeyFlags): Promise<KeyRing | null> {
  const variable = flags.keyFile === undefined ? process.env["SYNOD_KEY_FOLDER"] : undefined;
  const keyFolder = flags.keyFolder ?? (variable !== undefined && existsSync(variable) ? variable : undefined);
  if (keyFolder === undefined) return readCallKeys(flags);
  const keys = await readCallKeys({ ...flags, keyFolder });
  if (keys !== null) keys.requiresTls = (await SecurityFiles.read(keyFolder)).access?.clients === "Require";
  return keys;
}

/**
 * The key folder of the local cluster in the default folder, if commands with these endpoints go there; undefined
 * otherwise.
 */
function localKeyFolder(endpoint: string | undefined): string | undefined {
  const value = readJson(join(DEFAULT_DEV_FOLDER, "cluster.json")) as Partial<ClusterFile> | null;
  const keyFolder = join(DEFAULT_DEV_FOLDER, KEY_FOLDER);
  if (!Array.isArray(value?.nodes) || !existsSync(keyFolder)) return undefined;
  const own = new Set(value.nodes.map(({ url }) => url));
  const goesThere = endpoint === undefined || endpoint.split(",").every((url) => own.has(url));
  return goesThere ? keyFolder : undefined;
}

/** How long a member may take to answer, in milliseconds. */
const PROBE_MS = 2_000;
/** How long to wait for its answer before asking the next member too. */
const PATIENCE_MS = 200;

/** The best of the given endpoints, or else of the local cluster in the default folder. */
export async function chooseEndpoint(given: string | undefined): Promise<string> {
  const urls = clientEndpoints(given);
  const [only] = urls;
  if (given !== undefined && only !== undefined && urls.length === 1) return only;
  const chosen = await chooseAmong(urls);
  if (chosen !== null) return chosen;
  const members = given === undefined ? "node of the local cluster" : "member at the given endpoints";
  throw new SynodError("SYNOD_ERR_UNREACHABLE", `No ${members} answers.`);
}

/** The given endpoints, or else all running nodes of the local cluster, for a client that fails over between them. */
export function clientEndpoints(given: string | undefined): readonly string[] {
  if (given !== undefined) return given.split(",");
  const running = readClusterFile(DEFAULT_DEV_FOLDER).nodes.filter((node) => node.state === "running");
  if (running.length === 0) throw new SynodError("SYNOD_ERR_UNREACHABLE", "No node of the local cluster is running.");
  return running.map(({ url }) => url);
}

/**
 * A member that is ready, or null if none answers: the first one, unless it is slow. If none is ready, for example
 * during an election, returns one that answers: its error then explains the problem. Members that take part in the
 * cluster come first, because a removed or fenced one knows nothing about it.
 */
export async function chooseAmong(urls: readonly string[]): Promise<string | null> {
  const chosen = new AbortController();
  const asked: Promise<boolean | null>[] = [];
  try {
    for (const url of urls) {
      const answer = isReady(url, chosen.signal);
      asked.push(answer);
      if ((await Promise.race([answer, pause(PATIENCE_MS, null, { ref: false })])) === true) return url;
    }
    const late = asked.map(async (answer, index) => ((await answer) === true ? urls[index] : Promise.reject()));
    const ready = await Promise.any(late).catch(() => null);
    if (ready !== null && ready !== undefined) return ready;
    const answers = await Promise.all(asked);
    return await firstParticipating(urls.filter((_url, index) => answers[index] === false));
  } finally {
    chosen.abort();
  }
}

async function firstParticipating(urls: readonly string[]): Promise<string | null> {
  const participating = await Promise.all(urls.map(participates));
  return urls.find((_url, index) => participating[index]) ?? urls[0] ?? null;
}

async function participates(url: string): Promise<boolean> {
  const status = await fetchStatus(url, PROBE_MS);
  return status !== null && status.cluster !== null && status.fenced === null && status.role !== "removed";
}

/** Null if there is no answer. */
async function isReady(url: string, signal: AbortSignal): Promise<boolean | null> {
  try {
    const either = AbortSignal.any([signal, AbortSignal.timeout(PROBE_MS)]);
    return (await defaultFetch()(new URL("/readyz", url).href, { signal: either })).ok;
  } catch {
    return null;
  }
}
