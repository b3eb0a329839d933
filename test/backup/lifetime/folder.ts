import { randomUUID } from "node:crypto";
import fs from "node:fs";
import { dirname, join } from "node:path";
import type { BackupStore, Listing } from "../../../src/backup/files/backup-store.ts";
import { reading } from "../../../src/backup/files/local-files.ts";

/** Runs one operation on a folder. It may wait first, or fail. */
export type Gate = <T>(kind: "list" | "read" | "write" | "remove", name: string, operation: () => T) => Promise<T>;

/** A real folder whose operations block, so that only the gate decides their order. */
export class GatedFolder implements BackupStore {
  readonly #path: string;
  readonly #gate: Gate;

  constructor(path: string, gate: Gate = async (_kind, _name, operation) => operation()) {
    this.#path = path;
    this.#gate = gate;
    fs.mkdirSync(path, { recursive: true });
  }

  locate(name: string): string {
    return `${this.#path}/${name}`;
  }

  list(folder = ""): Promise<Listing> {
    return this.#gate("list", folder, () => {
      const listing = new Map<string, number>();
      for (const name of this.#namesIn(folder)) {
        const file = fs.statSync(this.locate(folder + name));
        listing.set(folder + name + (file.isDirectory() ? "/" : ""), file.size);
      }
      return listing;
    });
  }

  async read<T>(name: string, consume: (parts: AsyncIterable<Uint8Array>) => Promise<T>): Promise<T> {
    return consume(once(await reading(name, () => this.#gate("read", name, () => fs.readFileSync(this.locate(name))))));
  }

  async stage(scratch: string): Promise<string> {
    return join(scratch, randomUUID());
  }

  add(name: string, staged: string): Promise<void> {
    return this.put(name, fs.readFileSync(staged));
  }

  put(name: string, bytes: Uint8Array): Promise<void> {
    return this.#gate("write", name, () => {
      fs.mkdirSync(dirname(this.locate(name)), { recursive: true });
      fs.writeFileSync(this.locate(name), bytes);
    });
  }

  remove(name: string): Promise<void> {
    return this.#gate("remove", name, () => {
      fs.rmSync(this.locate(name), { force: true });
      if (name.includes("/") && this.#namesIn(dirname(name)).length === 0)
        fs.rmSync(this.locate(dirname(name)), { force: true, recursive: true });
    });
  }

  #namesIn(folder: string): string[] {
    return fs.existsSync(this.locate(folder)) ? fs.readdirSync(this.locate(folder)).sort() : [];
  }
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}
