import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { isMemberId, isMemberName } from "../../paxos/ids.ts";
import { defaultFetch } from "../../security/credentials/authenticated-fetch.ts";
import { type Answer, type Call, type Fetch, send } from "./http-call.ts";
import type {
  OwnPermissions,
  ClientLoad,
  MemberIdentity,
  Members,
  ConfiguredMember,
  OpenWatches,
  PeerAddress,
  Status,
  UnreachablePeer,
  ResetOptions,
} from "../cluster/types.ts";
import type { Origin } from "../storage/directory/origin.ts";

/** The timeout for fetching a peer's status, which takes a few round trips and no disk sync. */
export const QUESTION_MS = 5_000;

export interface MemberClientOptions {
  /** Timeout for each call, in milliseconds. */
  readonly timeoutMs: number;
  /** The cluster keys, if there are any. With keys, a call fails unless it is encrypted and authenticated. */
  readonly keys?: KeyRing | null | undefined;
  /** Aborts the calls in progress. */
  readonly signal?: AbortSignal | undefined;
  /** Default: `defaultFetch(keys)`. A custom function does not get `keys`, and must authenticate by itself. */
  readonly fetch?: Fetch | undefined;
}

/** The preconditions for a membership change. */
export interface ChangeOptions {
  /** Refuse the change unless this configuration, a number from `members()`, is still the current one. */
  readonly configuration?: number | undefined;
  /** Proceed even if the new configuration would have no live majority. */
  readonly force?: boolean | undefined;
}

/** The bootstrap record as JSON. */
export interface BootstrapBody {
  readonly cluster: string;
  readonly origin: Origin;
  readonly configuration: {
    readonly voters: readonly ConfiguredMember[];
    readonly learners: readonly ConfiguredMember[];
    readonly removed: readonly string[];
  };
  readonly configurationSlot: number;
}

/**
 * The administration routes of one member. Each method makes a single request without retries, and throws the same
 * coded errors as `send`. `AdminClient` adds retries and member selection.
 */
export class MemberClient {
  readonly #url: string;
  readonly #options: MemberClientOptions;

  constructor(url: string, options: MemberClientOptions) {
    this.#url = url;
    this.#options = options;
  }

  status(): Promise<Status> {
    return this.#read("/v1/status");
  }

  members(): Promise<Members> {
    return this.#read("/v1/members");
  }

  permissions(): Promise<OwnPermissions> {
    return this.#read("/v1/permissions");
  }

  watches(): Promise<OpenWatches & { readonly member: string }> {
    return this.#read("/v1/watches");
  }

  usage(): Promise<{ readonly member: string; readonly clients: readonly ClientLoad[] }> {
    return this.#read("/v1/usage");
  }

  async identity(): Promise<MemberIdentity> {
    const { name, id, machine, cluster, newestStateVersion } =
      await this.#read<Partial<Record<keyof MemberIdentity, unknown>>>("/v1/bootstrap");
    const wellFormed =
      typeof name === "string" &&
      isMemberName(name) &&
      typeof id === "string" &&
      isMemberId(id) &&
      typeof machine === "string" &&
      (cluster === null || typeof cluster === "string") &&
      typeof newestStateVersion === "number";
    if (!wellFormed) throw notAMember(this.#url);
    return { name, id, machine, cluster, newestStateVersion };
  }

  /** Resolves once the member has the bootstrap record on disk. */
  async bootstrap(
    memberId: string,
    { cluster, origin, configuration, configurationSlot }: BootstrapBody,
  ): Promise<void> {
    const { voters, learners, removed } = configuration;
    const members = { voters: voters.map(memberBody), learners: learners.map(memberBody), removed };
    await this.#send("POST", "/v1/bootstrap", {
      memberId,
      bootstrap: { cluster, origin, configuration: members, configurationSlot },
    });
  }

  /** Tells the member the addresses of its peers. Returns the peers that it cannot reach at those addresses. */
  async probePeers(peers: readonly PeerAddress[]): Promise<readonly UnreachablePeer[]> {
    const body = { peers: peers.map(({ id, address }) => ({ id, address })) };
    const answer = await this.#send("POST", "/v1/peers", body);
    return parse<{ unreachable: readonly UnreachablePeer[] }>(this.#url, answer).unreachable;
  }

  /** Makes a member that was removed, or is permanently fenced, delete its data and exit. */
  async reset(
    memberId: string,
    { discardFork, force }: ResetOptions = {},
  ): Promise<{ readonly name: string; readonly reset: string }> {
    return parse(this.#url, await this.#send("POST", "/v1/reset", { memberId, discardFork, force }));
  }

  async clearForks(): Promise<NonNullable<Status["forks"]>> {
    return parse<{ cleared: NonNullable<Status["forks"]> }>(this.#url, await this.#send("POST", "/v1/forks/clear", {}))
      .cleared;
  }

  /** Makes the cluster stop expecting an archiver. If the archiver still runs, its next report undoes this. */
  async forgetArchive(): Promise<void> {
    await this.#send("DELETE", "/v1/archive");
  }

  /** Adds the new member at `address` as a learner; `added` is its id. */
  add(
    address: string,
    { id, ...options }: ChangeOptions & { readonly id?: string | undefined } = {},
  ): Promise<Members & { readonly added: string }> {
    return this.#change("POST", "/v1/members", { address, id, ...fieldsOf(options) });
  }

  /** Promotes a learner to voter. With `replaces`, it takes that voter's place. */
  promote(
    id: string,
    { replaces, ...options }: ChangeOptions & { readonly replaces?: string | undefined } = {},
  ): Promise<Members> {
    return this.#change("POST", `/v1/members/${encodeURIComponent(id)}/promote`, { ...fieldsOf(options), replaces });
  }

  remove(id: string, options: ChangeOptions = {}): Promise<Members> {
    const query = new URLSearchParams();
    for (const [name, value] of Object.entries(fieldsOf(options))) query.set(name, String(value));
    return this.#change("DELETE", `/v1/members/${encodeURIComponent(id)}?${query.toString()}`);
  }

  /** Resolves once the voter `id` is the leader. */
  transferLeadership(id: string): Promise<Members> {
    return this.#change("POST", `/v1/members/${encodeURIComponent(id)}/transfer-leadership`, {});
  }

  async #read<T>(path: string): Promise<T> {
    return parse(this.#url, await this.#send("GET", path));
  }

  /**
   * A membership or leadership change is never made twice, so it may be repeated when its response was lost. The error
   * code says so: `SYNOD_ERR_CHANGE_UNKNOWN` instead of `SYNOD_ERR_OUTCOME_UNKNOWN`.
   */
  async #change<T extends Members>(method: "POST" | "DELETE", path: string, body?: object): Promise<T> {
    try {
      return parse(this.#url, await this.#send(method, path, body));
    } catch (error) {
      if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_OUTCOME_UNKNOWN") throw error;
      throw new SynodError("SYNOD_ERR_CHANGE_UNKNOWN", `${error.message} Try again: a change is never made twice.`);
    }
  }

  #send(method: Call["method"], path: string, body?: object): Promise<Answer> {
    const { timeoutMs, signal, keys, fetch = defaultFetch(keys) } = this.#options;
    const url = new URL(path, this.#url);
    const json = body && { body: Buffer.from(JSON.stringify(body)), headers: { "content-type": "application/json" } };
    return send({ method, url, ...json, timeoutMs, signal, fetch });
  }
}

/** A member's status, or null if it does not respond in time: it may be paused, starting or gone. */
export function fetchStatus(
  url: string,
  timeoutMs: number,
  options: { readonly signal?: AbortSignal; readonly fetch?: Fetch } = {},
): Promise<Status | null> {
  return new MemberClient(url, { ...options, timeoutMs }).status().catch(() => null);
}

/**
 * Copies only the known fields, because members refuse unknown ones and an object can have more than its type shows.
 */
function memberBody({ id, name, address }: ConfiguredMember): ConfiguredMember {
  return { id, name, address };
}

function fieldsOf({ configuration, force }: ChangeOptions): Record<string, unknown> {
  return { ...(configuration === undefined ? {} : { configuration }), ...(force === true ? { force } : {}) };
}

function parse<T>(url: string, { body }: Answer): T {
  try {
    return JSON.parse(body.toString("utf8")) as T;
  } catch {
    throw notAMember(url);
  }
}

function notAMember(url: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_REQUEST", `${url} does not answer like a synod member.`);
}
