import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SynodError } from "../../base/errors/synod-error.ts";
import { listOf, matching } from "../../base/input/checks.ts";
import { parseJson } from "../../base/input/json.ts";
import { keyBytes } from "../../client/values/key-text.ts";
import type { KeyDirectory } from "./key-directory.ts";

/** Keeps a directory equal to a mirror. It deletes only files that it has written, also in an earlier process. */
export class DirectoryCopy {
  readonly #directory: KeyDirectory;
  readonly #warn: (error: SynodError) => void;
  /** The name of the file that lists `#written`. Each prefix has its own, so several can share a directory. */
  readonly #list: string;
  /** The keys whose files this has written. */
  readonly #written: Set<string>;
  /** The keys that the next update looks at even if they have not changed. At first, those of an earlier process. */
  #pending: Set<string>;

  /** `warn` is called for a key that cannot become a file. */
  constructor(directory: KeyDirectory, warn: (error: SynodError) => void) {
    this.#directory = directory;
    this.#warn = warn;
    this.#list = `.synod-watch-${createHash("sha256").update(directory.prefix).digest("hex").slice(0, 12)}.json`;
    const path = join(directory.root, this.#list);
    const isKey = (key: unknown): boolean => typeof key === "string" && key.startsWith(String(directory.prefix));
    // A crash of the machine can leave the list empty.
    const json = (directory.check(this.#list) && readFileSync(path, "utf8")) || "[]";
    const keys = listOf(matching<string>("a key", isKey))(parseJson(json, { maxParts: Infinity }), path);
    this.#written = new Set(keys);
    this.#pending = new Set(keys);
  }

  /** It is synchronous, so that the directory gets the keys of one revision. */
  update(mirror: ReadonlyMap<string, Uint8Array>, changed: ReadonlySet<string>): void {
    const keys = [...new Set([...changed, ...this.#pending])];
    this.#pending = new Set();
    const attempt = (key: string, work: (name: string) => unknown): boolean => {
      try {
        work(this.#directory.nameOf(keyBytes(key, "key")));
        return true;
      } catch (error) {
        if (!(error instanceof SynodError)) throw error;
        if (changed.has(key)) this.#warn(error);
        if (mirror.has(key)) this.#pending.add(key);
        return false;
      }
    };
    const gone = keys.filter((key) => !mirror.has(key) && this.#written.delete(key));
    for (const key of gone) attempt(key, (name) => this.#directory.remove(name));
    const present = keys.filter((key) => mirror.has(key) && attempt(key, (name) => this.#directory.check(name)));
    const added = present.filter((key) => !this.#written.has(key));
    for (const key of added) this.#written.add(key);
    // List a file before it is written, so that none is forgotten if this process is killed.
    if (gone.length + added.length > 0)
      this.#directory.write(this.#list, Buffer.from(JSON.stringify([...this.#written])));
    for (const key of present) attempt(key, (name) => this.#directory.write(name, mirror.get(key) as Uint8Array));
  }
}
