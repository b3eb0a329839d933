import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { OwnPermissions, ClientLoad, OpenWatches } from "../../api/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Service } from "../../api/service.ts";
import type { CertifiedKey } from "../../security/certificates/pem.ts";

/**
 * The access that a route requires. `client`: any permission, because the client's service checks the keys. `backup`:
 * the backup permission. `archiver`: the same, for a route that is called every second. `clusterKey`: the route changes
 * members or leadership.
 */
export type Need = "client" | "backup" | "archiver" | "clusterKey";

/** A client that the gate has admitted, with what it may do. */
export interface AdmittedClient {
  /** The member, limited to this client's permissions. */
  readonly service: Service;
  /** The name of its principal, such as `token:billing`. Null if the client has not authenticated. */
  readonly principalName: string | null;
  /** The name under which the client's limits, requests and watches are counted: its principal, or else its address. */
  readonly flow: string;
  /** Throws a `SynodError` unless the client has this permission. `action` names the request in the log. */
  require(need: Need, action: string): void;
  /** The requests of all clients to this member. Throws a `SynodError` unless the client may read all keys. */
  load(): readonly ClientLoad[];
  /** The watches on this member. A client that may not read all keys gets only its own. */
  openWatches(): OpenWatches;
  ownPermissions(): OwnPermissions;
  /** Calls `end` once, when the client's token expires or its permissions change. Returns a function that cancels this. */
  onRevoked(end: () => void): () => void;
}

/**
 * Whether a client is exempt from the per-client limits on connections and streams. Holders of the cluster key are,
 * because the controller and the members must get through however many clients there are.
 */
export function needsNoShare({ principalName }: AdmittedClient): boolean {
  return principalName === "clusterKey";
}

/** Decides who may use the API. `Gate` implements it. */
export interface AccessControl {
  /** The certificate for clients, or null. The object is replaced whenever the certificate changes. */
  readonly certificate: CertifiedKey | null;
  /**
   * Throws or rejects with a `SynodError`. Returns a promise only if it has to verify a signature. `runsCluster` marks
   * a request that shows no stored data, and that peers or a local administrator need to keep the cluster running.
   */
  admit(request: IncomingMessage, runsCluster?: boolean): AdmittedClient | Promise<AdmittedClient>;
  /**
   * Verifies the client's proof of the cluster key and returns the member's own proof. Throws a `SynodError` if the
   * client's proof is invalid.
   */
  proveKey(socket: Socket, proof: string): string;
  /** Whether the client on this connection has proved that it holds the cluster key. */
  hasKey(socket: Socket): boolean;
}

/**
 * The error that ends the connections and watches of a revoked client. All clients know this code, and reconnect when
 * they see it.
 */
export function revokedError(): SynodError {
  return new SynodError(
    "SYNOD_ERR_STOPPING",
    "The token of this connection expired, or its permissions changed. The request was not executed. Connect again.",
  );
}
