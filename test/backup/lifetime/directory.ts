import { randomUUID } from "node:crypto";
import fs from "node:fs";
import { dirname, join } from "node:path";
import type { BackupStore, Listing } from "../../../src/backup/files/backup-store.ts";
import { reading } from "../../../src/backup/files/local-files.ts";

/** Runs one operation on a directory. It may wait first, or fail. */
export type Gate = <T>(kind: "list" | "read" | "write" | "remove", name: string, operation: () => T) => Promise<T>;

/** A real directory whose operations block, so that only the gate decides their order. */
export class GatedDirectory implements BackupStore {
  readonly #path: string;
  readonly #gate: Gate;
  /** Listings would take most of a run's time. */
  #listings = new Map<string, Listing>();

  constructor(path: string, gate: Gate = async (_kind, _name, operation) => operation()) {
    this.#path = path;
    this.#gate = gate;
    fs.mkdirSync(path, { recursive: true });
  }

  behind(gate: Gate): GatedDirectory {
    const view = new GatedDirectory(this.#path, gate);
    view.#listings = this.#listings;
    return view;
  }

  locate(name: string): string {
    return `${this.#path}/${name}`;
  }

  list(directory = ""): Promise<Listing> {
    return this.#gate("list", directory, () => {
      const known = this.#listings.get(directory);
      if (known !== undefined) return known;
      const listing = new Map<string, number>();
      this.#listings.set(directory, listing);
      for (const name of this.#namesIn(directory)) {
        const file = fs.statSync(this.locate(directory + name));
        listing.set(directory + name + (file.isDirectory() ? "/" : ""), file.size);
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
      this.#forgetListings(name);
      fs.mkdirSync(dirname(this.locate(name)), { recursive: true });
      fs.writeFileSync(this.locate(name), bytes);
    });
  }

  remove(name: string): Promise<void> {
    return this.#gate("remove", name, () => {
      this.#forgetListings(name);
      fs.rmSync(this.locate(name), { force: true });
      if (name.includes("/") && this.#namesIn(dirname(name)).length === 0)
        fs.rmSync(this.locate(dirname(name)), { force: true, recursive: true });
    });
  }

  #forgetListings(name: string): void {
    for (const directory of ["", `${dirname(name)}/`]) this.#listings.delete(directory);
  }

  #namesIn(directory: string): string[] {
    return fs.existsSync(this.locate(directory)) ? fs.readdirSync(this.locate(directory)).sort() : [];
  }
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}
