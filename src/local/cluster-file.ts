import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { DEFAULT_DEV_DIRECTORY } from "../base/defaults.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { KEY_DIR } from "./dev-directory.ts";
import { readJson } from "./json-file.ts";

interface ClusterFile {
  readonly manager: string;
  readonly nodes: readonly { readonly name: string; readonly url: string; readonly state: string }[];
}

/**
 * Reads cluster.json of a running local cluster. Throws `SYNOD_ERR_UNREACHABLE` if no cluster is running in the
 * directory.
 */
export function readClusterFile(directory: string, otherWay = ""): ClusterFile {
  const value = readJson(join(directory, "cluster.json")) as Partial<ClusterFile> | null;
  if (typeof value?.manager === "string" && Array.isArray(value.nodes))
    return { manager: value.manager, nodes: value.nodes };
  throw new SynodError(
    "SYNOD_ERR_UNREACHABLE",
    `No local cluster is running in ${resolve(directory)}. Start one with \`synod dev\`${otherWay && `, or ${otherWay}`}.`,
  );
}

/**
 * The key directory of the local cluster in the default directory, if these endpoints target that cluster; undefined
 * otherwise.
 */
export function localKeyDir(endpoint: string | undefined): string | undefined {
  const value = readJson(join(DEFAULT_DEV_DIRECTORY, "cluster.json")) as Partial<ClusterFile> | null;
  const keyDir = join(DEFAULT_DEV_DIRECTORY, KEY_DIR);
  if (!Array.isArray(value?.nodes) || !existsSync(keyDir)) return undefined;
  const own = new Set(value.nodes.map(({ url }) => url));
  const goesThere = endpoint === undefined || endpoint.split(",").every((url) => own.has(url));
  return goesThere ? keyDir : undefined;
}
