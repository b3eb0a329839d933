import type { IncomingMessage } from "node:http";
import { createInterface } from "node:readline";
import type { ApiServer } from "./api-server.ts";

interface WatchEvent {
  readonly type: string;
  readonly object: { readonly metadata: { readonly resourceVersion: string } };
}

/** Counts the objects that a watch reports as added. */
export class AddedObjects {
  readonly #api: ApiServer;
  readonly #path: string;
  #version: string;
  #seen = 0;
  #watch: { readonly input: IncomingMessage; readonly lines: AsyncIterator<string> } | null = null;

  constructor(api: ApiServer, path: string, sinceVersion: string) {
    this.#api = api;
    this.#path = path;
    this.#version = sinceVersion;
  }

  /** Resolves when `count` objects were added in total. Throws on any other event. */
  async readUpTo(count: number): Promise<void> {
    while (this.#seen < count) {
      this.#watch ??= await this.#open();
      const line = await this.#watch.lines.next();
      // The API server ends a watch that falls behind.
      if (line.done === true) this.close();
      else this.#take(line.value);
    }
  }

  close(): void {
    this.#watch?.input.destroy();
    this.#watch = null;
  }

  async #open(): Promise<{ input: IncomingMessage; lines: AsyncIterator<string> }> {
    const input = await this.#api.open("GET", `${this.#path}?watch=true&resourceVersion=${this.#version}`);
    return { input, lines: createInterface({ input })[Symbol.asyncIterator]() };
  }

  #take(line: string): void {
    const { type, object } = JSON.parse(line) as WatchEvent;
    if (type !== "ADDED") throw new Error(`The watch failed: ${line}`);
    this.#version = object.metadata.resourceVersion;
    this.#seen += 1;
  }
}
