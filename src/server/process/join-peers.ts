import { hash } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type { Logger } from "pino";
import type { Fetch } from "../../engine/calls/http-call.ts";
import { MemberClient, QUESTION_MS } from "../../engine/calls/member-client.ts";
import { drawClusterId } from "../../engine/cluster/cluster-id.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import type { FileSystem, MemberDirectory } from "../../engine/storage/interface.ts";
import type { PeerCalls } from "../../engine/bootstrap/joiner.ts";
import type { MemberService } from "../service/member-service.ts";
import type { Fence } from "../../engine/storage/directory/fence-file.ts";
import type { MismatchWindow } from "./cluster-id-mismatch.ts";
import type { Settings } from "./settings.ts";
import { waitReporter } from "./wait-reporter.ts";
import { DEFAULT_LIMITS } from "../../engine/transport/limits.ts";
import { removeNote, type RestoreNote, saveNote } from "../../engine/storage/directory/restore-note.ts";
import { requireMachine } from "../../engine/calls/attempt.ts";
import { MemberStart, type StartParts } from "../../engine/bootstrap/member-start.ts";

/**
 * The timeout for asking a peer for a membership change, which takes several syncs. It exceeds the peer's own timeout,
 * because a shorter one would hide the peer's answer and report a false failure.
 */
const CHANGE_MS = 35_000;

/**
 * How long a member listens for former peers before it bootstraps: their longest redial interval, plus time for a
 * handshake. The value is fixed, because no link exists yet whose speed could be measured.
 */
const LISTEN_MS = DEFAULT_LIMITS.backoffMaxMs + 200;

/** How a plugin changes the bootstrap of a cluster. */
export interface BootstrapRules extends Pick<StartParts, "onlyBootstraps" | "ignoredPeers" | "wording"> {
  /**
   * etcd's `--initial-cluster-token`. Members bootstrap together only if their tokens match, so two new clusters cannot
   * mix.
   */
  readonly clusterToken?: string | undefined;
}

export interface JoinParts {
  readonly options: BootstrapRules & { readonly data: string };
  readonly settings: Settings;
  readonly fileSystem: FileSystem;
  readonly directory: MemberDirectory;
  readonly note: RestoreNote | null;
  readonly service: MemberService;
  readonly fetch: Fetch;
  readonly log: Logger;
  readonly signal: AbortSignal;
  readonly mismatchWindow: MismatchWindow;
  reportFence(fence: Fence): void;
}

/** Gives a `MemberStart` the real disk, network and clock. */
export function createStart(parts: JoinParts): MemberStart {
  const { settings, fileSystem, directory, note, service, log, signal, reportFence } = parts;
  const { peers, existing } = settings;
  const { data, onlyBootstraps = false, clusterToken, ignoredPeers, wording } = parts.options;
  return new MemberStart({
    identity: directory.identity,
    peers,
    ignoredPeers,
    existing,
    onlyBootstraps,
    wording,
    ...(clusterToken === undefined ? {} : { tokenHash: hash("sha256", clusterToken) }),
    hasKey: settings.keys !== null,
    // Do not wait for former peers to connect on port 0: the kernel picks a new port, which none of them can know.
    listenMs: "port" in settings.address && settings.address.port === 0 ? 0 : LISTEN_MS,
    wasStopped: () => parts.mismatchWindow.isRenewed,
    note,
    save: (next) => saveNote(fileSystem, data, next),
    forget: () => removeNote(fileSystem, data),
    record: () => directory.bootstrap,
    accept: (record) => service.bootstrap(record, directory.identity.id),
    beginIfBootstrapped: () => service.beginIfBootstrapped(),
    member: () => service.member,
    membership: service.membership,
    own: () => service.status(),
    isFenced: () => service.fence !== null,
    reportFence,
    signal,
    call: (address) => peerCalls(`http://${address}`, parts),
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
      // A peer with another state machine counts as missing, so nobody bootstraps a cluster with it, or joins its
      // cluster.
      requireMachine(status, service.identity().machine);
      return status;
    },
    members: () => within(QUESTION_MS).members(),
    add: ({ address, id }, plan) => within(CHANGE_MS).add(address, { id, configuration: plan.plannedFrom }),
    promote: (id, { replaces, plannedFrom }) => within(CHANGE_MS).promote(id, { replaces, configuration: plannedFrom }),
    remove: (id, plan) => within(CHANGE_MS).remove(id, { configuration: plan.plannedFrom }),
  };
}
