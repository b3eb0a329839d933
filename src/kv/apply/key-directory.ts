import { isUtf8 } from "node:buffer";
import { hash, randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { MAX_VALUE_BYTES } from "../../api/numbers.ts";
import { badRequest } from "../../base/input/checks.ts";
import { count, printableJson, quoteBytes } from "../../base/text/printable.ts";
import { MAX_KEY_BYTES } from "../../store/limits.ts";

export const HIDDEN = "with a name that begins with a dot";

const MAX_NAME_BYTES = 255;
/** The system's limit on a path, less room for the names of temporary files. */
const MAX_PATH_BYTES = (process.platform === "linux" ? 4096 : 1024) - 80;
const NAMED_FILES = 10;
const UNFIT_NAME = /^\.{0,2}$|\0/;
const UNFIT_ON_WINDOWS = /[<>:"\\|?*\p{Cc}]|[. ]$|^(con|prn|aux|nul|com\d|lpt\d)(\.|$)/iu;

export function isDenied(error: unknown): boolean {
  return ["EACCES", "EPERM"].includes((error as NodeJS.ErrnoException).code ?? "");
}

/** The directories on the way to a file, such as `a` and `a/b` for `a/b/c`. */
export function parentsOf(name: string): string[] {
  return Array.from(name.matchAll(/\//g), ({ index }) => name.slice(0, index));
}

/**
 * A directory with one file for each key of a prefix. A file's name is the rest of its key, with slashes on every
 * system. No method follows a link inside the directory.
 */
export class KeyDirectory {
  readonly prefix: Buffer;
  readonly root: string;
  /** How the names of synod's own files begin. It differs for each prefix, so that several can share a directory. */
  readonly ownName: string;

  /** The directory must exist. */
  constructor(path: string, prefix: string) {
    this.root = fs.realpathSync.native(path);
    this.prefix = Buffer.from(prefix);
    this.ownName = `.synod-${hash("sha256", prefix).slice(0, 12)}`;
  }

  /** Creates the directory if it is missing, and deletes the temporary files of a writer that was killed. */
  static forWriting(path: string, prefix: string): KeyDirectory {
    if (fs.statSync(path, { throwIfNoEntry: false })?.isFile()) throw badRequest(`${path} is a file, not a directory.`);
    fs.mkdirSync(path, { recursive: true });
    const directory = new KeyDirectory(path, prefix);
    for (const name of directory.names({ skipsOdd: true }))
      if (basename(name).startsWith(`${directory.ownName}-`)) directory.remove(name);
    return directory;
  }

  keyOf(name: string): Buffer {
    return Buffer.concat([this.prefix, Buffer.from(name)]);
  }

  restOf(key: Uint8Array): string {
    return Buffer.from(key.subarray(this.prefix.length)).toString();
  }

  /** Whether a part of the key after the prefix begins with a dot, as `.git` does. */
  isHidden(key: Uint8Array): boolean {
    return /(^|\/)\.(?!\.?(\/|$))/.test(this.restOf(key));
  }

  /** Throws `SYNOD_ERR_BAD_REQUEST` if no file can have the key's name. */
  nameOf(key: Uint8Array): string {
    const rest = Buffer.from(key.subarray(this.prefix.length));
    const isUnfit = (part: string): boolean =>
      UNFIT_NAME.test(part) ||
      Buffer.byteLength(part) > MAX_NAME_BYTES ||
      (process.platform === "win32" && UNFIT_ON_WINDOWS.test(part));
    const fits = Buffer.byteLength(this.root) + rest.length < MAX_PATH_BYTES;
    if (fits && isUtf8(rest) && !rest.toString().split("/").some(isUnfit)) return rest.toString();
    throw badRequest(`The key ${quoteBytes(key)} cannot be the name of a file.`);
  }

  /**
   * The relative paths of all files, in key order. A hidden directory is listed by name, without its contents. With
   * `skipsOdd`, directories that we may not read and names that are not UTF-8 are skipped instead of causing an error.
   */
  names({ skipsOdd = false } = {}): string[] {
    const entriesOf = (parent: string): fs.Dirent<Buffer>[] => {
      try {
        return fs.readdirSync(join(this.root, parent), { withFileTypes: true, encoding: "buffer" });
      } catch (error) {
        if (skipsOdd && isDenied(error)) return [];
        throw error;
      }
    };
    const within = (parent: string): string[] =>
      entriesOf(parent).flatMap((entry) => {
        const name = parent + entry.name.toString();
        const isHidden = entry.name.toString().startsWith(".");
        if (isHidden || isUtf8(entry.name)) return entry.isDirectory() && !isHidden ? within(`${name}/`) : name;
        if (skipsOdd) return [];
        throw this.#problem(name, "has a name that is not UTF-8");
      });
    const names = within("").map((name) => Buffer.from(name));
    return names.sort(Buffer.compare).map(String);
  }

  /** A warning that names the files which are neither hidden nor `known`. Empty if there are no such files. */
  others(known: Pick<ReadonlySet<string>, "has">): string[] {
    const names = this.names({ skipsOdd: true }).filter((name) => !known.has(name) && !this.isHidden(this.keyOf(name)));
    const first = names.slice(0, NAMED_FILES).map((name) => printableJson(name));
    return names.length === 0
      ? []
      : [`The directory keeps ${count(names.length, "file")} without a key: ${first.join(", ")}`];
  }

  /** Describes the file, if it exists. Throws `SYNOD_ERR_BAD_REQUEST` if something else is in its way. */
  check(name: string): fs.Stats | undefined {
    let [found, path]: [fs.Stats | undefined, string] = [undefined, ""];
    for (const part of name.split("/")) {
      path = path === "" ? part : `${path}/${part}`;
      const whole = join(this.root, path);
      found = fs.lstatSync(whole, { throwIfNoEntry: false });
      if (found === undefined) return undefined;
      if (found.isSymbolicLink()) throw this.#problem(path, "is a link, and synod follows none");
      if (path === name ? !found.isFile() : !found.isDirectory())
        throw this.#problem(
          path,
          `must be a ${path === name ? "plain file" : "directory"} for the key ${quoteBytes(this.keyOf(name))}. Move it away`,
        );
      // On macOS and Windows, keys that differ only in case would otherwise share a file.
      if (process.platform !== "linux" && fs.realpathSync.native(whole) !== whole)
        throw this.#problem(path, "exists with another spelling");
    }
    return found;
  }

  /** Reads a file as a value. Null if it does not exist. */
  read(name: string): Buffer | null {
    if (this.keyOf(name).length > MAX_KEY_BYTES) throw this.#problem(name, "has a path that is too long for a key");
    const found = this.check(name);
    if ((found?.size ?? 0) > MAX_VALUE_BYTES)
      throw this.#problem(name, `is larger than a value, which has at most ${MAX_VALUE_BYTES} bytes`);
    return found ? fs.readFileSync(join(this.root, name)) : null;
  }

  /** Copies a file with its permissions, unless the target exists. */
  copy(name: string, target: string): void {
    if (this.check(target) !== undefined) return;
    fs.mkdirSync(dirname(join(this.root, target)), { recursive: true });
    fs.copyFileSync(join(this.root, name), join(this.root, target));
  }

  /**
   * Writes a file atomically, unless it already has this content. An existing file keeps its permissions. Returns true
   * if an existing file was overwritten, and false if the file is new or unchanged.
   */
  write(name: string, content: Uint8Array): boolean {
    const [found, path] = [this.check(name), join(this.root, name)];
    if (found?.size === content.length && fs.readFileSync(path).equals(content)) return false;
    const partial = join(dirname(path), `${this.ownName}-${randomUUID()}.tmp`);
    fs.mkdirSync(dirname(path), { recursive: true });
    try {
      fs.writeFileSync(partial, content, { flag: "wx", mode: found ? 0o600 : 0o666 });
      if (found) fs.chmodSync(partial, found.mode & 0o777);
      fs.renameSync(partial, path);
      return found !== undefined;
    } catch (error) {
      fs.rmSync(partial, { force: true });
      throw error;
    }
  }

  /** Deletes a file, and the directories that this leaves empty. */
  remove(name: string): void {
    if (this.check(name) === undefined) return;
    fs.unlinkSync(join(this.root, name));
    for (const parent of parentsOf(name).reverse()) if (this.#isEmpty(parent)) fs.rmdirSync(join(this.root, parent));
  }

  #isEmpty(name: string): boolean {
    using directory = fs.opendirSync(join(this.root, name));
    return directory.readSync() === null;
  }

  #problem(name: string, problem: string): Error {
    return badRequest(`${printableJson(join(this.root, name))} ${problem}.`);
  }
}
