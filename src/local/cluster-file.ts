import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { DEFAULT_DEV_FOLDER } from "../base/defaults.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { KEY_FOLDER } from "./dev-folder.ts";
import { readJson } from "./json-file.ts";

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

/**
 * The key folder of the local cluster in the default folder, if these endpoints target that cluster; undefined
 * otherwise.
 */
export function localKeyFolder(endpoint: string | undefined): string | undefined {
  const value = readJson(join(DEFAULT_DEV_FOLDER, "cluster.json")) as Partial<ClusterFile> | null;
  const keyFolder = join(DEFAULT_DEV_FOLDER, KEY_FOLDER);
  if (!Array.isArray(value?.nodes) || !existsSync(keyFolder)) return undefined;
  const own = new Set(value.nodes.map(({ url }) => url));
  const goesThere = endpoint === undefined || endpoint.split(",").every((url) => own.has(url));
  return goesThere ? keyFolder : undefined;
}
