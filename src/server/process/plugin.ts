import type { Logger } from "pino";
import type { Gate } from "../gate/gate.ts";
import type { ApiOptions } from "../http/server.ts";
import type { ListenAddress } from "../../net/listen.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import type { NameLookup } from "../../net/name-lookup.ts";
import type { Fetch } from "../../engine/calls/http-call.ts";
import type { LimitReports } from "../metrics/limit-reports.ts";
import type { BootstrapRules } from "./join-peers.ts";
import type { MemoryAccounting } from "../../net/memory-accounting/accounting.ts";
import type { LinkTls } from "./peer-transport.ts";
import type { Settings } from "./settings.ts";
import type { Status } from "../../engine/cluster/types.ts";

/**
 * Adds another protocol to a member's process. `startMember` calls the methods in the order in which they stand here.
 */
export interface Plugin<S> {
  /** Warnings about the plugin's options, which the member logs at its start. */
  readonly warnings: readonly string[];
  /** The addresses on which the plugin will listen. */
  readonly addresses: readonly ListenAddress[];
  readonly bootstrap: BootstrapRules;
  /** The TLS settings for links between members, if they use certificates instead of the cluster key. */
  readonly peerTls: LinkTls | null;
  beforeDirectoryOpens(parts: DirectoryParts): Promise<void>;
  /** Runs under the directory's lock, before the member listens. `isEmpty` says that it has no cluster yet. */
  afterDirectoryOpens(parts: DirectoryParts, isEmpty: boolean): Promise<void>;
  attach(host: PluginHost<S>): AttachedPlugin;
}

export interface AttachedPlugin {
  /** Replaces options of the member's own port. */
  readonly portOptions: Partial<ApiOptions>;
  /** The fields that the plugin adds to the member's status. */
  readonly status: Partial<Status>;
  /** One sentence for each security setting that the plugin cannot use. */
  readonly problems: readonly string[];
  /** Called when the member's own port is open, before its state is restored. */
  listen(): Promise<void>;
  /** Called when the member has started successfully. */
  started(): void;
  /** Called during a graceful shutdown, after the member has handed over its leadership. */
  drain(): void;
  /** Called when the member has stopped, or its start has failed. */
  close(): Promise<void>;
}

export interface DirectoryParts {
  readonly settings: Settings;
  readonly fileSystem: FileSystem;
  /** For calls to other members. */
  readonly fetch: Fetch;
  readonly log: Logger;
}

export interface PluginHost<S> extends DirectoryParts {
  readonly service: S;
  readonly gate: Gate;
  readonly accounting: MemoryAccounting;
  readonly names: NameLookup;
  readonly limits: LimitReports;
  readonly maxConnections: number;
  /** Aborts when the member begins to stop. */
  readonly signal: AbortSignal;
  ownAddress(): string | null;
  /** Resolves once the member has looked for a cluster that ran here before. */
  lookedForCluster(): Promise<void>;
  /** Whether this member, if it is empty, waits for a cluster that exists or is being restored. */
  expectsCluster(): boolean;
}
