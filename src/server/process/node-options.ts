import type { Key } from "../../security/cluster-key/key.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Limits, Timings } from "../../paxos/interface.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import type { StorageOptions } from "../../engine/storage/open.ts";
import type { LogOutputOptions } from "./log-output.ts";

export interface MemberOptions {
  /** The member's name, unique in its cluster. */
  readonly name: string;
  /** The data directory, created if missing. */
  readonly data: string;
  /** If set, the start fails unless the data directory exists. With an `id`, it must also hold that member's data. */
  readonly reopens?: { readonly id: string } | "anyMember";
  /** host:port to listen on; port 0 picks a free one. The default follows from this member's entry in `peers`. */
  readonly listen?: string;
  /** More addresses that serve the same as `listen`. */
  readonly alsoListen?: readonly string[];
  /** The host:port of each member is the name of a socket file. */
  readonly unixPeers?: boolean;
  /**
   * All members, as in `a=host:port,b=host:port`. With this list, they bootstrap their cluster by themselves, and a
   * member that has lost its disk rejoins.
   */
  readonly peers?: string;
  /** With `peers`: never bootstrap a cluster. */
  readonly existing?: boolean;
  /** A JSON file that maps member names to host:port, read again on every dial. */
  readonly peersFile?: string;
  /** A directory with the cluster's keys, laid out like a mounted Secret. Without it, peers and clients need no key. */
  readonly keyDir?: string;
  /** The cluster's keys for a member without a key directory, the newest first. */
  readonly keys?: readonly Key[];
  /** Serve anonymous clients on other machines too, as long as there is no `access.json`. */
  readonly withoutKey?: boolean;
  /** While the key directory has no valid `access.json`, admit only clients with the cluster key. */
  readonly secure?: boolean;
  /** Host names that clients may use for this member, besides the built-in ones. `*` allows every name. */
  readonly allowHost?: readonly string[];
  /** Warnings about these options, which the member logs at its start. */
  readonly warnings?: readonly string[];
  readonly logLevel?: string;
  readonly logOutput?: LogOutputOptions;
  /**
   * Called when the member is fenced and asks for no restart, or when a member with `peers` finds itself removed. It
   * may repeat.
   */
  readonly onVoteLost?: (why: SynodError) => void;
  /** See `MemberObserver.diverged`. */
  readonly onDiverged?: (error: SynodError, staysOut: boolean) => void;
  /** How long to wait for the data directory while another process holds it, in seconds. Default 0. */
  readonly waitForDirectory?: number;
  /** Cancels a start that waits for the data directory, or replays the WAL. A reason such as "SIGTERM" is logged. */
  readonly signal?: AbortSignal;
  readonly timings?: Partial<Timings>;
  readonly limits?: Partial<Limits>;
  /** Keeps the cluster's state at this version, so that its members can roll back to an earlier release. */
  readonly holdStateVersion?: number;
  /**
   * The memory that the process may use, in MiB. Default: the container's limit, or else all of the machine's memory.
   */
  readonly memoryMib?: number;
  /**
   * The member runs in the thread of an application, perhaps beside other members. So it must not claim all of the
   * process's memory and file descriptors.
   */
  readonly sharesThread?: boolean;
  readonly snapshotBytes?: number;
  readonly storage?: StorageOptions;
  /** Replaces the machine's disk in tests. */
  readonly fileSystem?: FileSystem;
}
