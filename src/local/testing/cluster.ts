import { SynodError } from "../../base/errors/synod-error.ts";
import { badRequest, integerFrom, object, optional } from "../../base/input/checks.ts";
import { MAX_MEMBERS } from "../../base/limits.ts";
import { requireMemberPlatform } from "../../base/system/platform.ts";
import { type ClientOptions, SynodClient } from "../../client/client.ts";
import { Supervisor } from "./supervisor.ts";

/** The options of `startCluster`. */
export interface ClusterOptions {
  /** The number of members, 1 to 9. Default: 1. */
  readonly members?: number;
}

/** How long `close` waits for functions under locks. A failed test may leave one that never returns. */
const DRAIN_MS = 2_000;

const checkOptions = object<ClusterOptions>({ members: optional(integerFrom(1, MAX_MEMBERS)) });

/** A cluster of real member processes for one test. It has its own ports and its own temporary directory. */
export class Cluster implements AsyncDisposable {
  /** The names of the members: `n1`, `n2` and so on. */
  readonly members: readonly string[];
  /** The URL of each member, in the order of `members`. A member keeps its URL across restarts. */
  readonly endpoints: readonly string[];
  /** A client of all members. */
  readonly client: SynodClient;
  readonly #supervisor: Supervisor;
  readonly #clients: SynodClient[] = [];

  /** @internal */
  static async start(supervisorMain: string, options: ClusterOptions): Promise<Cluster> {
    requireMemberPlatform("startCluster");
    const { members = 1 } = checkOptions(options, "options");
    const names = Array.from({ length: members }, (_, index) => `n${index + 1}`);
    const supervisor = new Supervisor(supervisorMain);
    try {
      // Copy the list, because Jest's strict comparisons refuse one that was made outside its sandbox.
      return new Cluster(supervisor, names, [...(await supervisor.call("start", ...names))]);
    } catch (error) {
      await supervisor.close();
      throw error;
    }
  }

  private constructor(supervisor: Supervisor, members: readonly string[], endpoints: readonly string[]) {
    this.#supervisor = supervisor;
    this.members = members;
    this.endpoints = endpoints;
    this.client = this.connect();
  }

  /** Makes another client, such as one for each replica of your service. It closes with the cluster. */
  connect(options: ClientOptions = {}): SynodClient {
    this.#supervisor.requireOpen();
    const client = new SynodClient({ endpoints: this.endpoints, credentials: false, ...options });
    this.#clients.push(client);
    return client;
  }

  /**
   * Waits until the members agree on their leader, and returns its name.
   *
   * @throws `SYNOD_ERR_NO_LEADER` if the faults have left no majority.
   */
  leader(): Promise<string> {
    return this.#supervisor.call("leader");
  }

  /**
   * Kills a member with SIGKILL. Its data stays.
   *
   * @throws `SYNOD_ERR_NO_SUCH_MEMBER` if a name is not in `members`.
   * @throws `SYNOD_ERR_NODE_STATE` if the member does not run.
   */
  async kill(member: string): Promise<void> {
    await this.#supervisor.call("kill", member);
  }

  /**
   * Starts a member again with its data, and resolves once it listens. Kills it first if it still runs.
   *
   * @throws `SYNOD_ERR_NO_SUCH_MEMBER` if a name is not in `members`.
   * @throws `SYNOD_ERR_NODE_STATE` if the member does not start.
   */
  restart(member: string): Promise<void> {
    return this.#supervisor.call("restart", member);
  }

  /**
   * Freezes a member. Its connections stay open, and it answers nothing.
   *
   * @throws `SYNOD_ERR_NO_SUCH_MEMBER` if a name is not in `members`.
   * @throws `SYNOD_ERR_NODE_STATE` if the member does not run, or is already paused.
   */
  async pause(member: string): Promise<void> {
    await this.#supervisor.call("pause", member);
  }

  /**
   * Lets a paused member continue.
   *
   * @throws `SYNOD_ERR_NO_SUCH_MEMBER` if a name is not in `members`.
   * @throws `SYNOD_ERR_NODE_STATE` if the member is not paused.
   */
  async resume(member: string): Promise<void> {
    await this.#supervisor.call("resume", member);
  }

  /**
   * Cuts these members off from the others, in place of any earlier partition. Clients still reach both sides.
   *
   * @throws `SYNOD_ERR_NO_SUCH_MEMBER` if a name is not in `members`.
   * @throws `SYNOD_ERR_BAD_REQUEST` if one side would have no member.
   */
  partition(...members: string[]): Promise<void> {
    return this.#supervisor.call("partition", ...members);
  }

  /**
   * Ends the partition, if there is one. It does not wait until the members have reconnected.
   *
   * @throws `SYNOD_ERR_NODE_STATE` if the cluster is closed.
   */
  heal(): Promise<void> {
    return this.#supervisor.call("heal");
  }

  /**
   * Ends the leases that `client` renews, as if it had hung for too long. It loses its locks and its leadership. It
   * needs a quorum, and otherwise fails as `revokeLease` does.
   *
   * @throws `SYNOD_ERR_BAD_REQUEST` if `client` is a view, such as a namespace, and not the `SynodClient` itself.
   */
  async endLeases(client: Pick<SynodClient, "keptLeases">): Promise<void> {
    const ids = client?.keptLeases;
    if (!Array.isArray(ids)) throw badRequest("endLeases needs the SynodClient itself, and not a view of it.");
    // Use a new client, because the test may have closed `this.client`.
    const other = this.connect();
    await Promise.all(ids.map((id) => other.revokeLease(id).catch(ignoreEndedLease))).finally(() => other.close());
  }

  /**
   * Closes the clients, kills the members and deletes their data. Functions under locks get 2 s to return. Never
   * rejects.
   */
  async close(): Promise<void> {
    await Promise.allSettled(this.#clients.map((client) => client.close({ timeoutMs: DRAIN_MS })));
    await this.#supervisor.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function ignoreEndedLease(error: unknown): void {
  if (!(error instanceof SynodError && error.code === "SYNOD_ERR_NO_SUCH_LEASE")) throw error;
}
