import { mkdirSync, readdirSync, rmdirSync, rmSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { DEFAULT_NODES } from "../base/defaults.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { MAX_MEMBERS } from "../base/limits.ts";
import { isMemberFile, isMemberDirectory, SECURED_FILE } from "../engine/storage/directory/directory-layout.ts";
import { readJson, writeJson } from "./json-file.ts";

/** The manager's settings, kept in dev.json between runs. */
export interface DevSettings {
  /** The current nodes. They can be added and removed while the cluster runs. */
  readonly nodes: readonly DevNode[];
  /** The number in the name of the next node. Names are never reused. */
  readonly nextNumber: number;
  /** Whether every initial member has confirmed the bootstrap record. */
  readonly bootstrapped: boolean;
}

export interface DevNode {
  readonly name: string;
  /** The port that the node last used, or null if it has never run. */
  readonly port: number | null;
  /** The port that the node last used for the etcd API. */
  readonly etcdPort?: number;
}

/** The settings of `synod dev`. `--fresh` deletes this file last, because it clears no directory that lacks it. */
const SETTINGS_FILE = "dev.json";
const MANAGER_FILES = ["cluster.json", "peers.json", SETTINGS_FILE];
/** The subdirectory that holds the key. The next cluster reuses it, even with `--fresh`. */
export const KEY_DIR = "key";
const NODE_NAME = /^n[1-9]\d{0,5}$/;
/** Matches a node's data directory or log file. */
const NODE_ENTRY = /^n([1-9]\d{0,5})(\.log(\.1)?)?$/;
/** How many names an error lists. */
const MAX_LISTED = 5;

/** The directory of a local cluster: a data directory and a log for each node, and the manager's own small files. */
export class DevDirectory {
  readonly path: string;

  constructor(path: string) {
    this.path = resolve(path);
    makeDirectory(this.path);
  }

  get lockFile(): string {
    return join(this.path, "manager.lock");
  }
  get clusterFile(): string {
    return join(this.path, "cluster.json");
  }
  get peersFile(): string {
    return join(this.path, "peers.json");
  }
  /** The directory that holds the cluster key, as passed to `synod node --key-dir`. */
  get keyDir(): string {
    return join(this.path, KEY_DIR);
  }

  /** Makes a node forget that its data was secured. It remembers that again if it starts with access rules. */
  reopen(name: string): void {
    rmSync(join(this.dataOf(name), SECURED_FILE), { force: true });
  }

  dataOf(name: string): string {
    return join(this.path, name);
  }

  /**
   * Deletes everything that an earlier cluster in the directory created, and no other files. If the directory has no
   * cluster settings, it deletes nothing, because the files could belong to anybody.
   */
  clear(): void {
    const kept = this.#keptSettings();
    if (kept === null) return;
    for (const entry of readdirSync(this.path)) {
      const [, number, isLog] = NODE_ENTRY.exec(entry) ?? [];
      if (number === undefined || Number(number) >= kept.nextNumber) continue;
      if (isLog === undefined) this.removeData(entry);
      else rmSync(join(this.path, entry));
    }
    for (const name of MANAGER_FILES)
      for (const file of [`${name}.tmp`, name]) rmSync(join(this.path, file), { force: true });
  }

  /** Deletes the data of a removed node. Its log is kept for inspection. */
  removeData(name: string): void {
    deleteMemberFiles(this.dataOf(name));
  }

  /** Throws `SYNOD_ERR_BAD_REQUEST` if the files of a new node would overwrite existing files. */
  requireFree(name: string): void {
    this.#refuse(this.#taken([name]));
  }

  /**
   * The settings of the cluster in the directory or, if there is none, of a new one with `nodes` nodes (default 5).
   * Throws `SYNOD_ERR_NODES_DIFFER` if the existing cluster has a different number of nodes, and
   * `SYNOD_ERR_BAD_REQUEST` if a new cluster would overwrite files that were not created by a cluster.
   */
  settings(nodes: number | undefined): DevSettings {
    const kept = this.#keptSettings();
    if (kept === null) {
      const settings = newSettings(nodes ?? DEFAULT_NODES);
      const present = readdirSync(this.path).filter((file) => MANAGER_FILES.includes(file));
      this.#refuse([...present, ...this.#taken(settings.nodes.map(({ name }) => name))]);
      return settings;
    }
    const { length } = kept.nodes;
    if (nodes !== undefined && nodes !== length) {
      throw new SynodError(
        "SYNOD_ERR_NODES_DIFFER",
        `The cluster in ${this.path} has ${length} nodes, not ${nodes}. ` +
          `Omit --nodes to use it, or add --fresh to delete it and start a new one.`,
      );
    }
    return kept;
  }

  save(settings: DevSettings): void {
    writeJson(join(this.path, SETTINGS_FILE), settings);
  }

  /** The existing files and directories that these new nodes would overwrite. */
  #taken(names: readonly string[]): string[] {
    const present = readdirSync(this.path);
    return names.flatMap((name) => [
      ...(hasMemberFiles(this.dataOf(name)) ? [name] : []),
      ...present.filter((file) => file === `${name}.log` || file === `${name}.log.1`),
    ]);
  }

  #refuse(taken: readonly string[]): void {
    if (taken.length === 0) return;
    const more = taken.length > MAX_LISTED ? ` and ${taken.length - MAX_LISTED} more` : "";
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `${this.path} already has ${taken.slice(0, MAX_LISTED).join(", ")}${more}, and its local cluster did not create them. ` +
        `Nothing was changed. Move them away, or choose another directory with --data.`,
    );
  }

  #keptSettings(): DevSettings | null {
    const value = readJson(join(this.path, SETTINGS_FILE)) as Partial<DevSettings> | null;
    if (!Array.isArray(value?.nodes) || !isNodeCount(value.nodes.length)) return null;
    const nodes = value.nodes.map(readNode);
    const names = new Set(nodes.map(({ name }) => name));
    if (names.size !== nodes.length || ![...names].every((name) => NODE_NAME.test(name))) return null;
    const nextNumber = Math.max(Number(value.nextNumber) || 0, ...nodes.map(({ name }) => Number(name.slice(1)) + 1));
    return { nodes, nextNumber, bootstrapped: value.bootstrapped === true };
  }
}

function isNodeCount(value: number): boolean {
  return Number.isInteger(value) && value >= 1 && value <= MAX_MEMBERS;
}

function newSettings(nodes: number): DevSettings {
  if (!isNodeCount(nodes))
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `A local cluster has 1 to ${MAX_MEMBERS} nodes, not ${nodes}.`);
  return {
    nodes: Array.from({ length: nodes }, (_, index) => ({ name: `n${index + 1}`, port: null })),
    nextNumber: nodes + 1,
    bootstrapped: false,
  };
}

function readNode(node: Partial<DevNode> | null): DevNode {
  const etcdPort = portOrNull(node?.etcdPort);
  return { name: String(node?.name), port: portOrNull(node?.port), ...(etcdPort === null ? {} : { etcdPort }) };
}

function portOrNull(value: unknown): number | null {
  return typeof value === "number" && Number.isInteger(value) && value > 0 && value < 65_536 ? value : null;
}

/**
 * Creates a directory and its parents one by one. Node's recursive mkdir never returns on file systems such as /proc,
 * which fail mkdir with ENOENT. Throws `SYNOD_ERR_BAD_REQUEST` if the directory cannot be created.
 */
function makeDirectory(path: string): void {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) return;
  if (dirname(path) !== path) makeDirectory(dirname(path));
  try {
    mkdirSync(path, 0o700);
  } catch (error) {
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `Cannot create the directory ${path}: ${(error as Error).message}. Name another one with --data.`,
    );
  }
}

/** Whether `directory` holds a member's data, or exists but is not a directory. */
function hasMemberFiles(directory: string): boolean {
  const found = statSync(directory, { throwIfNoEntry: false });
  return found !== undefined && (!found.isDirectory() || listMemberFiles(directory).files.length > 0);
}

/** Deletes a member's data, and any directories that this leaves empty. Files that the member did not write are kept. */
function deleteMemberFiles(directory: string): void {
  if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true) return;
  const { files, directories } = listMemberFiles(directory);
  for (const file of files) rmSync(join(directory, file));
  for (const path of directories.toReversed()) removeIfEmpty(join(directory, path));
}

interface MemberFiles {
  /** The paths of a member's files. Like `directories`, they are relative to its data directory. */
  readonly files: string[];
  /** The data directory itself comes first, and each directory before the ones that it contains. */
  readonly directories: string[];
}

function listMemberFiles(directory: string): MemberFiles {
  const found: MemberFiles = { files: [], directories: [""] };
  for (const inner of found.directories) {
    for (const entry of readdirSync(join(directory, inner), { withFileTypes: true })) {
      const path = inner === "" ? entry.name : `${inner}/${entry.name}`;
      if (entry.isDirectory() && isMemberDirectory(path)) found.directories.push(path);
      else if (!entry.isDirectory() && isMemberFile(path)) found.files.push(path);
    }
  }
  return found;
}

/** Removes a directory if it is empty. A symlink or the root of a volume is left in place. */
function removeIfEmpty(directory: string): void {
  try {
    rmdirSync(directory);
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (!["ENOTEMPTY", "EEXIST", "ENOTDIR", "EBUSY"].includes(code)) throw error;
  }
}
