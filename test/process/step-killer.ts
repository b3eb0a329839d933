import type { ServiceEvent } from "../../src/api/service.ts";
import { followStream } from "../../src/client/admin/event-stream.ts";
import type { Configuration } from "../../src/paxos/configuration.ts";
import { STEP_TIMEOUT_MS, type TestCluster } from "../harness/process/cluster.ts";

/** The events of a configuration change, in the order in which the leader reports them. */
export const STEPS = [
  "configurationProposed",
  "configurationChanged",
  "configurationEntered",
  "configurationDone",
] as const;
export type Step = (typeof STEPS)[number];

/** Follows the events of all nodes to kill the leader of a configuration change at a given step. */
export class StepKiller {
  readonly #stopped = new AbortController();
  readonly #cluster: TestCluster;
  readonly #connected: Promise<unknown>;
  readonly #step: Step;
  readonly #isExpected: (configuration: Configuration) => boolean;
  readonly #reached = Promise.withResolvers<string>();
  /** The leader that proposed the change, by slot. */
  readonly #proposers = new Map<number, string>();
  #paused: readonly string[] = [];

  constructor(cluster: TestCluster, step: Step, isExpected: (configuration: Configuration) => boolean) {
    this.#cluster = cluster;
    this.#step = step;
    this.#isExpected = isExpected;
    this.#connected = Promise.all(cluster.reachable().map(({ url }) => this.#follow(url)));
    this.#reached.promise.catch(() => {});
  }

  #follow(nodeUrl: string): Promise<void> {
    return new Promise((resolve) => {
      const url = new URL("/v1/events", nodeUrl).href;
      void followStream({
        url,
        signal: this.#stopped.signal,
        onOpen: resolve,
        onEvent: ({ data }) => this.#onEvent(JSON.parse(data) as ServiceEvent),
      });
    });
  }

  #onEvent(event: ServiceEvent): void {
    const slot = Number(event["slot"]);
    if (event.type === "configurationProposed" && this.#isExpected(event["configuration"] as Configuration))
      this.#proposers.set(slot, event.memberName);
    // A leader without a quorum may step down before it proposes the change. Then the followers must run again.
    if (event.type === "steppedDown") this.#resumeFollowers();
    if (event.type === this.#step && this.#proposers.get(slot) === event.memberName)
      this.#reached.resolve(event.memberName);
  }

  /**
   * Requests the change once all event streams are open, and sends SIGKILL to the leader when it reaches the step.
   * Resolves with the name of that leader. For the first step the followers are paused, so that the change can only be
   * proposed.
   */
  async killAtStep(requestChange: () => void): Promise<string> {
    const timer = setTimeout(
      () => this.#reached.reject(new Error(`no leader reached ${this.#step} within ${STEP_TIMEOUT_MS} ms`)),
      STEP_TIMEOUT_MS,
    );
    try {
      await this.#connected;
      if (this.#step === "configurationProposed") await this.#pauseFollowers();
      requestChange();
      const leader = await this.#reached.promise;
      await this.#cluster.kill(leader);
      return leader;
    } finally {
      this.#resumeFollowers();
      clearTimeout(timer);
      this.#stopped.abort();
    }
  }

  async #pauseFollowers(): Promise<void> {
    const { name: leader } = await this.#cluster.leader();
    this.#paused = this.#cluster
      .reachable()
      .map(({ name }) => name)
      .filter((name) => name !== leader);
    await Promise.all(this.#paused.map((name) => this.#cluster.pause(name)));
  }

  #resumeFollowers(): void {
    for (const name of this.#paused) void this.#cluster.resume(name);
    this.#paused = [];
  }
}
