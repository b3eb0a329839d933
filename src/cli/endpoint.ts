import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { SecurityFiles } from "../security/access/security-files.ts";
import { keyPaths, readCallKeys, warningsAboutKeys } from "../security/cluster-key/key-folder.ts";
import type { KeyRing } from "../security/cluster-key/key-ring.ts";
import { defaultCredentials, loadCredentials } from "../security/credentials/credentials.ts";
import { quickFetch, readBody } from "../security/credentials/fetch-with.ts";
import { fetchStatus } from "../api/calls/member-client.ts";
import { KEY_FOLDER } from "../local/dev-folder.ts";
import { readJson } from "../local/write-json.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { KeyFlags } from "./options.ts";
import { DEFAULT_DEV_FOLDER } from "./values.ts";
import { patience, SLOWEST_CONNECTION_MS } from "../client/patience.ts";

interface ClusterFile {
  readonly manager: string;
  readonly nodes: readonly { readonly name: string; readonly url: string; readonly state: string }[];
}

/**
 * Reads cluster.json of a running local cluster. Throws `SYNOD_ERR_UNREACHABLE` if no cluster is running in the folder.
 */
export function readClusterFile(folder: string, otherWay = ""): ClusterFile {
  const value = readJson(join(folder, "cluster.json")) as Partial<ClusterFile> | null;
  if (typeof value?.manager === "string" && Array.isArray(value.nodes))
    return { manager: value.manager, nodes: value.nodes };
  throw new SynodError(
    "SYNOD_ERR_UNREACHABLE",
    `No local cluster is running in ${resolve(folder)}. Start one with \`synod dev\`${otherWay && `, or ${otherWay}`}.`,
  );
}

/** The keys the user specified, or else the local cluster's keys if `--endpoint` targets it. Null if there are none. */
export async function callKeys(flags: KeyFlags, endpoint: string | undefined): Promise<KeyRing | null> {
  const keyFolder = localKeyFolder(endpoint);
  const given = await givenKeys(flags);
  // The key of the local cluster must not replace the identity that the user asked for.
  if (given !== null || keyFolder === undefined || typeof defaultCredentials() === "string") return given;
  return givenKeys({ keyFolder });
}

/** A command may read its keys twice. */
const warned = new Set<string>();

/** The keys specified by the flags or SYNOD_KEY_FOLDER, or null. Warns if other users can read them. */
export async function givenKeys(flags: KeyFlags): Promise<KeyRing | null> {
  const variable = flags.keyFile === undefined ? process.env["SYNOD_KEY_FOLDER"] : undefined;
  const keyFolder = flags.keyFolder ?? (variable || undefined);
  const keys = await readCallKeys(keyFolder === undefined ? flags : { ...flags, keyFolder });
  for (const warning of await warningsAboutKeys(keyFolder === undefined ? [flags.keyFile] : keyPaths(keyFolder))) {
    if (!warned.has(warning)) process.stderr.write(`warning: ${warning}\n`);
    warned.add(warning);
  }
  return keys;
}

/** Whether these endpoints target a local cluster that serves no anonymous clients, as with `synod dev --secure`. */
export async function isSecureLocalCluster(endpoint: string | undefined): Promise<boolean> {
  return (await SecurityFiles.read(localKeyFolder(endpoint))).access?.clients === "Require";
}

/**
 * The key folder of the local cluster in the default folder, if these endpoints target that cluster; undefined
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

/** How long a member may take to respond on a fast link, in milliseconds. */
const PROBE_MS = 2_000;
/** How long to wait for one member's response before also trying the next. */
const PATIENCE_MS = 200;

/**
 * Picks the best of the given endpoints. If none are given, picks a node of the local cluster in the default folder.
 */
export async function chooseEndpoint(given: string | undefined): Promise<string> {
  const urls = clientEndpoints(given);
  const [only] = urls;
  if (given !== undefined && only !== undefined && urls.length === 1) return only;
  const chosen = await chooseAmong(urls);
  if (chosen !== null) return chosen;
  const credentials = defaultCredentials();
  // This throws if the folder is why no member could be asked.
  if (typeof credentials === "string") await loadCredentials(credentials);
  const members = given === undefined ? "node of the local cluster" : "member at the given endpoints";
  throw new SynodError("SYNOD_ERR_UNREACHABLE", `No ${members} answers.`);
}

/** The given endpoints, or else all running nodes of the local cluster, for a client that fails over between them. */
export function clientEndpoints(given: string | undefined): readonly string[] {
  if (given !== undefined) return given.split(",");
  const { nodes } = readClusterFile(DEFAULT_DEV_FOLDER, "name a member with --endpoint or SYNOD_ENDPOINT");
  const running = nodes.filter((node) => node.state === "running");
  if (running.length === 0) throw new SynodError("SYNOD_ERR_UNREACHABLE", "No node of the local cluster is running.");
  return running.map(({ url }) => url);
}

/**
 * Picks the first ready member, skipping slow ones. Returns null if no member responds. If none is ready, for example
 * during an election, picks one that responds, so that its error explains the problem. Active members are preferred,
 * because a removed or fenced member knows nothing about the cluster.
 */
export async function chooseAmong(urls: readonly string[]): Promise<string | null> {
  const chosen = new AbortController();
  const others = patience(PROBE_MS);
  const asked: Promise<boolean | null>[] = [];
  try {
    for (const url of urls) {
      const answer = isReady(url, AbortSignal.any([chosen.signal, others.signal]));
      void answer.then((ready) => ready !== null && others.answered());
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
  const status = await fetchStatus(url, SLOWEST_CONNECTION_MS);
  return status !== null && status.cluster !== null && status.fenced === null && status.role !== "removed";
}

/** Null if there is no response. */
async function isReady(url: string, signal: AbortSignal): Promise<boolean | null> {
  try {
    const either = AbortSignal.any([signal, AbortSignal.timeout(SLOWEST_CONNECTION_MS)]);
    const response = await quickFetch(new URL("/readyz", url).href, { signal: either });
    await readBody(response);
    return response.status === 200;
  } catch {
    return null;
  }
}
