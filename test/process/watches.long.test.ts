import { expect, it, onTestFinished } from "vitest";
import { SynodClient } from "../../src/client/client.ts";
import type { Change } from "../../src/client/watches/change.ts";
import { type TestCluster, until, withCluster } from "../harness/process/cluster.ts";

const KEYS = 40;
const WRITES_PER_FAULT = 500;

function clientOf(cluster: TestCluster): SynodClient {
  const client = new SynodClient({ endpoints: cluster.urls, timeoutMs: 60_000 });
  onTestFinished(() => client.close());
  return client;
}

/** Writes, deletes and transactions without a pause. Remembers which key was changed at which revision. */
class Load {
  readonly acknowledged: string[] = [];
  readonly #client: SynodClient;
  readonly #writers: Promise<void>[];
  #isOver = false;

  constructor(client: SynodClient) {
    this.#client = client;
    this.#writers = Array.from({ length: KEYS }, (_, index) => this.#write(index));
  }

  async #write(index: number): Promise<void> {
    const [key, other] = [`key-${index}`, `other-${index}`];
    for (let round = 1; !this.#isOver; round++) {
      const value = `${index}/${round}`;
      if (round % 3 === 0) {
        this.#acknowledge(await this.#client.delete(key), key);
      } else if (round % 3 === 1) {
        this.#acknowledge(await this.#client.put(key, value), key);
      } else {
        const then = [
          { put: key, value },
          { put: other, value },
        ];
        this.#acknowledge(await this.#client.transaction({ then }), key, other);
      }
    }
  }

  #acknowledge({ revision }: { readonly revision: number }, ...keys: readonly string[]): void {
    for (const key of keys) this.acknowledged.push(`${revision} ${key}`);
  }

  /** Resolves after a few more writes. */
  async goesOn(): Promise<void> {
    const enough = this.acknowledged.length + WRITES_PER_FAULT;
    await until("the load goes on", async () => (this.acknowledged.length >= enough ? null : "too few writes"));
  }

  async end(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#writers);
  }
}

/** A line for each change, in order. Checks that each includes the previous value. */
class Journal {
  readonly lines: string[] = [];
  revision = 0;
  readonly #values = new Map<string, string>();

  add(change: Change): void {
    const { key, value, previous } = change;
    expect(previous?.value, `the value of ${key} before revision ${change.revision}`).toBe(this.#values.get(key));
    if (value === null) this.#values.delete(key);
    else this.#values.set(key, value);
    this.lines.push(`${change.revision} ${key}`);
  }

  /** Follows all changes until the last one, that of the key `end`. */
  async follow(client: SynodClient): Promise<void> {
    for await (const { revision, changes } of client.watch("", { from: 2 }).revisions()) {
      expect(revision).toBeGreaterThan(this.revision);
      this.revision = revision;
      for (const change of changes) this.add(change);
      if (this.lines.at(-1)?.endsWith(" end") === true) return;
    }
  }
}

it("a watch survives the members that it is connected to (rule 24, watches without gaps)", () =>
  withCluster({ nodes: 3, disk: "volatile" }, async (cluster) => {
    const load = new Load(clientOf(cluster));
    const reader = clientOf(cluster);
    const journal = new Journal();
    const following = journal.follow(reader);
    for (const fault of ["kill", "stop", "pause", "kill"] as const) {
      await load.goesOn();
      const { name } = await reader.status();
      await cluster[fault](name);
      await load.goesOn();
      if (fault === "pause") await cluster.resume(name);
      else await cluster.start(name);
      await cluster.untilServing(name);
    }
    await load.end();
    await reader.put("end", "");
    await following;

    const reference = new Journal();
    await reference.follow(clientOf(cluster));
    expect(journal.lines).toEqual(reference.lines);
    const seen = new Set(journal.lines);
    // A delete of a key that did not exist changed nothing, and has the revision of an earlier change.
    const missed = load.acknowledged.filter((line) => !seen.has(line));
    expect(missed).toEqual([]);
  }));
