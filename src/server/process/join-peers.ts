import { hash } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type { Logger } from "pino";
import type { Fetch } from "../../engine/calls/http-call.ts";
import { MemberClient, QUESTION_MS } from "../../engine/calls/member-client.ts";
import { drawClusterId } from "../../engine/cluster/cluster-id.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import type { FileSystem, MemberFolder } from "../../engine/storage/interface.ts";
import { Joiner, type PeerCalls } from "../../engine/founding/joiner.ts";
import { ownEntry } from "../../engine/founding/peer-list.ts";
import type { MemberService } from "../service/member-service.ts";
import type { Fence } from "../../engine/storage/folder/fence-file.ts";
import type { Probation } from "./probation.ts";
import type { Settings } from "./settings.ts";
import { waitReporter } from "./wait-reporter.ts";
import { DEFAULT_LIMITS } from "../../engine/transport/limits.ts";
import { Gatherer } from "../../engine/founding/restore-gatherer.ts";
import { removeNote, type RestoreNote, saveNote } from "../../engine/storage/folder/restore-note.ts";
import { requireMachine } from "../../engine/calls/attempt.ts";

/** A change takes several syncs. A limit below the peer's own would hide its answer, and report a false failure. */
const CHANGE_MS = 35_000;

/** One redial interval of a former peer, and time for its handshake. No link exists yet that could be measured. */
const LISTEN_MS = DEFAULT_LIMITS.backoffMaxMs + 200;

/** How a plugin changes the founding of a cluster. */
export interface FoundingRules {
  /** The list serves only to found a cluster. To join one, the member waits until the leader admits it. */
  readonly onlyFounds?: boolean;
  /** Only members with the same token found a cluster. */
  readonly clusterToken?: string | undefined;
  /** Where a second cluster may run. Default: the other listed addresses. */
  readonly ignoredPeers?: readonly string[] | undefined;
}

export interface JoinParts {
  readonly options: FoundingRules & { readonly data: string };
  readonly settings: Settings;
  readonly fileSystem: FileSystem;
  readonly folder: MemberFolder;
  readonly note: RestoreNote | null;
  readonly service: MemberService;
  readonly fetch: Fetch;
  readonly log: Logger;
  readonly signal: AbortSignal;
  readonly probation: Probation;
  fence(fence: Fence): void;
}

/** Null unless this member brings the state of a new cluster. */
export function createGatherer(parts: JoinParts): Gatherer | null {
  const { options, settings, fileSystem, folder, note, service, log, signal } = parts;
  const record = folder.bootstrap;
  if (note === null || record === null) return null;
  const others = settings.peers?.filter(({ name }) => name !== folder.identity.name) ?? [];
  return new Gatherer({
    note,
    record,
    listed: options.ignoredPeers ?? others.map(({ address }) => address),
    membership: service.membership,
    own: () => service.status(),
    ask: (address) => peerCalls(`http://${address}`, parts).status(),
    begin: () => service.bootstrap(record, folder.identity.id),
    wasStopped: parts.probation.isRenewed,
    stopServing: (reason) => parts.fence({ kind: "usurper", reason }),
    wallMs: Date.now,
    save: (next) => saveNote(fileSystem, options.data, next),
    forget: () => removeNote(fileSystem, options.data),
    isActive: () => !signal.aborted && service.fence === null && service.member?.left !== true,
    pause: (ms) => pause(ms, undefined, { signal }).catch(() => {}),
    onWait: waitReporter(log),
  });
}

/** Gives a `Joiner` the real disk, network and clock. Null for a member without a list of peers. */
export function createJoiner(parts: JoinParts): Joiner | null {
  const { settings, folder, service, log, signal } = parts;
  const { peers, existing } = settings;
  if (peers === null) return null;
  const { id, name } = folder.identity;
  const { onlyFounds = false, clusterToken } = parts.options;
  // Such a lone founder may list an address that leads nowhere, because nobody dials it.
  const alone = onlyFounds && peers.length === 1 ? { status: async () => service.status() } : {};
  return new Joiner({
    self: { id, ...ownEntry(peers, name) },
    peers,
    existing,
    onlyFounds,
    ...(clusterToken === undefined ? {} : { tokenHash: hash("sha256", clusterToken) }),
    hasKey: settings.keys !== null,
    // No peer can remember a port that the kernel has just picked.
    listenMs: "port" in settings.address && settings.address.port === 0 ? 0 : LISTEN_MS,
    wasStopped: () => parts.probation.isRenewed,
    stopServing: (reason) => parts.fence({ kind: "usurper", reason }),
    record: () => folder.bootstrap,
    accept: (record) => service.bootstrap(record, id),
    wantsVote: () => !signal.aborted && service.status().role === "learner",
    call: (address) => ({ ...peerCalls(`http://${address}`, parts), ...alone }),
    drawClusterId,
    nowMs: () => systemClock.nowMs(),
    wallMs: Date.now,
    pause: (ms) => pause(ms, undefined, { signal }).catch(() => {}),
    onWait: waitReporter(log),
    onProgress: (level, message) => log[level](message),
  });
}

function peerCalls(url: string, { fetch, signal, service }: JoinParts): PeerCalls {
  const within = (timeoutMs: number): MemberClient => new MemberClient(url, { fetch, signal, timeoutMs });
  return {
    async status() {
      const status = await within(QUESTION_MS).status();
      // A peer with another state machine counts as missing, so nobody founds a cluster with it, or joins its cluster.
      requireMachine(status, service.identity().machine);
      return status;
    },
    members: () => within(QUESTION_MS).members(),
    add: ({ address, id }, plan) => within(CHANGE_MS).add(address, { id, configuration: plan.plannedFrom }),
    promote: (id, { replaces, plannedFrom }) => within(CHANGE_MS).promote(id, { replaces, configuration: plannedFrom }),
    remove: (id, plan) => within(CHANGE_MS).remove(id, { configuration: plan.plannedFrom }),
  };
}
