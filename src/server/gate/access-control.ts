import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { CallerPermissions, ClientLoad, OpenWatches } from "../../api/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Service } from "../../api/service.ts";
import type { CertifiedKey } from "../../security/certificates/pem.ts";

/**
 * The access that a route requires. `client`: any permission, because the caller's service checks the keys. `backup`:
 * the backup permission. `archiver`: the same, for a route that is called every second. `clusterKey`: the route changes
 * members or leadership.
 */
export type Need = "client" | "backup" | "archiver" | "clusterKey";

/** The sender of a request, once it is admitted. */
export interface Caller {
  /** The member, limited to this caller's permissions. */
  readonly service: Service;
  /** Callers with the same identity share their turns and their memory. Null if the caller has none. */
  readonly identity: string | null;
  /** Its identity, or else its address. Shares, load and watches count under this name. */
  readonly flow: string;
  /** Throws a `SynodError` unless the caller has this permission. `action` names the request in the log. */
  require(need: Need, action: string): void;
  /** The requests of all clients to this member. Throws a `SynodError` unless the caller may read all keys. */
  load(): readonly ClientLoad[];
  /** The watches on this member. A caller that may not read all keys gets only its own. */
  openWatches(): OpenWatches;
  ownPermissions(): CallerPermissions;
  /** Calls `end` once, when the caller's token expires or its permissions change. Returns a function that cancels this. */
  onRevoked(end: () => void): () => void;
}

/** The controller and the members have the cluster key. They must get through, however many clients fill a pool. */
export function needsNoShare({ identity }: Caller): boolean {
  return identity === "clusterKey";
}

/** Decides who may use the API. `Gate` implements it. */
export interface AccessControl {
  /** The certificate for clients, or null. The object is replaced whenever the certificate changes. */
  readonly certificate: CertifiedKey | null;
  /** Throws or rejects with a `SynodError`. Returns a promise only if it has to verify a signature. */
  admit(request: IncomingMessage): Caller | Promise<Caller>;
  /**
   * Verifies the caller's proof of the cluster key and returns the member's own proof. Throws a `SynodError` if the
   * caller's proof is invalid.
   */
  proveKey(socket: Socket, proof: string): string;
  /** Whether the caller on this connection has proved that it holds the cluster key. */
  hasKey(socket: Socket): boolean;
}

/**
 * The error that ends the connections and watches of a revoked caller. All clients know this code, and reconnect when
 * they see it.
 */
export function revokedError(): SynodError {
  return new SynodError(
    "SYNOD_ERR_STOPPING",
    "The token of this connection expired, or its permissions changed. The request was not executed. Connect again.",
  );
}
