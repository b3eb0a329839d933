import type { Fetch } from "../../api/calls/http-call.ts";
import { MemberClient } from "../../api/calls/member-client.ts";
import type { MemberIdentity } from "../../api/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { MAX_MEMBERS } from "../../paxos/configuration.ts";
import { type MemberId, slot } from "../../paxos/ids.ts";
import type { BootstrapRecord } from "../../storage/interface.ts";
import { addressOf } from "./address-of.ts";
import { askIdentity, attempt } from "../../api/calls/attempt.ts";
import { introduce, requireReach } from "./reach.ts";
import { readRecord, type RecordFiles, writeRecord } from "./record-file.ts";

export interface BootstrapOptions {
  /** The file with the bootstrap record. One file belongs to one cluster, permanently. */
  readonly record: string;
  /** URLs of all members, 1 to 9. */
  readonly urls: readonly string[];
  /** Proves the cluster's keys, if it has any. */
  readonly fetch: Fetch;
  readonly files: RecordFiles;
  /** Returns a random cluster id. */
  readonly drawClusterId: () => string;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  readonly pause: (ms: number) => Promise<void>;
  /** Total time to wait for members that do not respond, in milliseconds. */
  readonly timeoutMs: number;
  readonly report?: (line: string) => void;
}

/** Pause between attempts to reach a member. */
const RETRY_MS = 100;
/** Timeout for one call. */
const CALL_MS = 5_000;

/**
 * Creates a cluster from the members at `urls` and resolves with its bootstrap record once every member has confirmed
 * it. After a crash at any point, call this again: it sends the same record, never a second one (rule 13, lost disk,
 * new member).
 *
 * Throws:
 *
 * - `SYNOD_ERR_ALREADY_BOOTSTRAPPED` if a reachable member belongs to another cluster;
 * - `SYNOD_ERR_WRONG_MEMBER_ID` if a member is not the recorded one, because its data folder was lost or replaced;
 * - `SYNOD_ERR_BAD_REQUEST` if the members cannot reach each other at these addresses;
 * - `SYNOD_ERR_UNREACHABLE` if members still do not respond after `timeoutMs`.
 */
export async function bootstrapCluster(options: BootstrapOptions): Promise<BootstrapRecord> {
  checkUrls(options.urls);
  const deadline = options.now() + options.timeoutMs;
  const kept = await readRecord(options.files, options.record);
  if (kept === null) options.report?.(`asking ${options.urls.length} members for their ids`);
  const bootstrap = kept ?? (await drawBootstrapRecord(options, deadline));
  options.report?.(`bootstrapping cluster ${bootstrap.cluster}`);
  const confirmed = new Set(await forEveryMember(options, deadline, (url) => confirm(options, url, bootstrap)));
  const missed = bootstrap.configuration.voters.filter((voter) => !confirmed.has(voter.id));
  if (missed.length > 0) {
    const names = missed.map((voter) => voter.name).join(", ");
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `The bootstrap record ${options.record} also names ${names}. Give the URLs of all its members.`,
    );
  }
  return bootstrap;
}

/** Fetches each member's identity, in the order of the URLs. The members must be distinct and not yet in a cluster. */
export async function findNewMembers(options: BootstrapOptions, deadline: number): Promise<MemberIdentity[]> {
  checkUrls(options.urls);
  const found = await forEveryMember(options, deadline, (url) => askNotBootstrapped(options, url));
  const names = new Set(found.map((identity) => identity.name));
  const memberIds = new Set(found.map((identity) => identity.id));
  if (names.size !== found.length || memberIds.size !== found.length) {
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      "Two URLs lead to the same member, or two members have the same name. Nothing was bootstrapped.",
    );
  }
  return found;
}

/** Collects the ids of all members, and writes the bootstrap record to disk. */
async function drawBootstrapRecord(options: BootstrapOptions, deadline: number): Promise<BootstrapRecord> {
  const found = await findNewMembers(options, deadline);
  const voters = found.map((identity, index) => ({
    id: identity.id,
    name: identity.name,
    address: addressOf(options.urls[index] ?? ""),
  }));
  // The addresses are recorded permanently, so check them now.
  await requireReach(voters, () => forEveryMember(options, deadline, (url) => introduce(url, voters, options.fetch)));
  const bootstrap = {
    cluster: options.drawClusterId(),
    configuration: { voters, learners: [], removed: [] },
    configurationSlot: slot(0),
  };
  await writeRecord(options.files, options.record, bootstrap);
  return bootstrap;
}

async function askNotBootstrapped(options: BootstrapOptions, url: string): Promise<MemberIdentity | null> {
  const identity = await askIdentity(options.fetch, url, CALL_MS);
  if (identity !== null && identity.cluster !== null) throw alreadyBootstrapped(identity, url);
  return identity;
}

/**
 * Tries once to give the member its bootstrap record. Returns its id if it has the record, and null if this must be
 * retried.
 */
async function confirm(options: BootstrapOptions, url: string, bootstrap: BootstrapRecord): Promise<MemberId | null> {
  const identity = await askIdentity(options.fetch, url, CALL_MS);
  if (identity === null) return null;
  if (identity.cluster === bootstrap.cluster) return identity.id;
  if (identity.cluster !== null) throw alreadyBootstrapped(identity, url);
  if (!bootstrap.configuration.voters.some((voter) => voter.id === identity.id)) {
    throw new SynodError(
      "SYNOD_ERR_WRONG_MEMBER_ID",
      `${identity.name} at ${url} is not in the bootstrap record ${options.record}: its data folder was lost or replaced.`,
    );
  }
  const member = new MemberClient(url, { fetch: options.fetch, timeoutMs: CALL_MS });
  const sent = await attempt(url, () => member.bootstrap(identity.id, bootstrap));
  return "result" in sent ? identity.id : null;
}

/** Runs `tryOnce` for all members in parallel. Repeats each until it returns a result or the deadline has passed. */
async function forEveryMember<T>(
  options: BootstrapOptions,
  deadline: number,
  tryOnce: (url: string) => Promise<T | null>,
): Promise<T[]> {
  const failed = new AbortController();
  const one = async (url: string): Promise<T> => {
    for (;;) {
      const answer = await tryOnce(url);
      if (answer !== null) return answer;
      if (options.now() >= deadline || failed.signal.aborted) {
        throw new SynodError(
          "SYNOD_ERR_UNREACHABLE",
          `No response from ${url} within ${options.timeoutMs} ms. Start that member, then run the same command again.`,
        );
      }
      await options.pause(RETRY_MS);
    }
  };
  const all = options.urls.map((url) =>
    one(url).catch((error: unknown) => {
      failed.abort();
      throw error;
    }),
  );
  try {
    return await Promise.all(all);
  } finally {
    await Promise.allSettled(all);
  }
}

function checkUrls(urls: readonly string[]): void {
  if (urls.length < 1 || urls.length > MAX_MEMBERS) {
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `A new cluster has 1 to ${MAX_MEMBERS} members, not ${urls.length}.`);
  }
  for (const url of urls) {
    if (!URL.canParse(url) || !/^https?:$/.test(new URL(url).protocol)) {
      throw new SynodError("SYNOD_ERR_BAD_REQUEST", `"${url}" is not an http URL such as http://127.0.0.1:7400.`);
    }
  }
}

function alreadyBootstrapped(identity: MemberIdentity, url: string): SynodError {
  return new SynodError(
    "SYNOD_ERR_ALREADY_BOOTSTRAPPED",
    `${identity.name} at ${url} already belongs to another cluster, ${identity.cluster}.`,
  );
}
