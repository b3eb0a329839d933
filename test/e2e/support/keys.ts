import { MEMBER_PORT } from "../../../src/base/defaults.ts";
import type { SynodError } from "../../../src/base/errors/synod-error.ts";
import type { PaxosUnderTest } from "../../harness/kubernetes/paxos-under-test.ts";

/**
 * Runs the CLI inside a member's pod to write and read keys directly on that member. A Service would need a second to
 * notice a pod that became ready.
 */
export class Keys {
  readonly #cluster: PaxosUnderTest;

  constructor(cluster: PaxosUnderTest) {
    this.#cluster = cluster;
  }

  async put(key: string, value: string): Promise<void> {
    await this.#synod("kv", "put", key, value);
  }

  async get(key: string): Promise<string> {
    return (await this.#synod("kv", "get", key)).trim();
  }

  /**
   * Writes a key for which the next release uses its new command; see test/support/next-release. Resolves with the
   * error code, or null on success.
   */
  useNewCommand(): Promise<string | null> {
    const call = { method: "PUT", body: Buffer.from("value"), timeoutMs: 30_000 } as const;
    return this.#cluster.ask(`${this.#cluster.name}-0`, "/v1/kv/next/key", call).then(
      () => null,
      ({ code }: SynodError) => code,
    );
  }

  #synod(...args: readonly string[]): Promise<string> {
    const endpoint = ["--endpoint", `http://127.0.0.1:${MEMBER_PORT}`];
    return this.#cluster.kubectl("exec", `${this.#cluster.name}-0`, "--", "synod", ...args, ...endpoint);
  }
}
