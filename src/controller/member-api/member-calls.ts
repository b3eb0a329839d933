import { MEMBER_PORT } from "../../base/defaults.ts";
import { formatHostPort } from "../../net/host-port.ts";
import { type Fetch, fetchWith } from "../../security/credentials/authenticated-fetch.ts";
import { boundedFetch } from "../../engine/calls/bounded-fetch.ts";
import { MemberClient } from "../../engine/calls/member-client.ts";
import type { Members, Status } from "../../api/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { type ClusterKeys, ringOf } from "./cluster-keys.ts";

/**
 * Timeout for a member's status: four round trips and no sync. Linux sends a lost SYN again after one second, so every
 * timeout here must be well above that. Otherwise one lost packet would make a healthy member look dead.
 */
const STATUS_MS = 2_000;
/** Timeout for the list of members. The member forwards the request to the leader before it responds. */
const MEMBERS_MS = 2_500;
/**
 * Timeout for a change. The member responds once the change is complete, which usually takes milliseconds. After a
 * timeout the member continues the change, and the next pass sees its progress; a change is never made twice.
 */
const CHANGE_MS = 5_000;
/**
 * The size limit of a member's response. A real one has a few KiB, but a pod with a hostile image could otherwise
 * exhaust the controller's memory.
 */
const MAX_ANSWER_BYTES = 128 * 1024;

export interface PodAddress {
  readonly name: string;
  readonly ip: string;
}

/**
 * The URL of the member in a pod. It uses the pod's IP address, so that no other pod can respond. Calls with keys use
 * TLS despite the scheme.
 */
export function podUrl({ ip }: PodAddress): string {
  return `http://${formatHostPort({ host: ip, port: MEMBER_PORT })}`;
}

/**
 * Calls to the members of one cluster, with the controller's timeouts. Without keys, every call fails with
 * `SYNOD_ERR_UNTRUSTED`, because anybody could have sent the response.
 */
export class MemberCalls {
  readonly #fetch: Fetch;

  constructor(keys: ClusterKeys | null) {
    this.#fetch = keys === null ? refuse : boundedFetch(fetchWith({ keys: ringOf(keys) }), MAX_ANSWER_BYTES);
  }

  status(url: string): Promise<Status> {
    return new MemberClient(url, { timeoutMs: STATUS_MS, fetch: this.#fetch }).status();
  }

  members(url: string): Promise<Members> {
    return new MemberClient(url, { timeoutMs: MEMBERS_MS, fetch: this.#fetch }).members();
  }

  /** A client for calls that change something. */
  changes(url: string): MemberClient {
    return new MemberClient(url, { timeoutMs: CHANGE_MS, fetch: this.#fetch });
  }
}

function refuse(): Promise<never> {
  return Promise.reject(new SynodError("SYNOD_ERR_UNTRUSTED", "The controller has no key for this cluster."));
}
