// The places in which HTTP names a cluster: a header, and the end of a cursor or of an event id.
import type { IncomingMessage } from "node:http";
import { PROTOCOL, PROTOCOL_HEADER } from "../../api/client-protocol.ts";
import { CLUSTER_HEADER, otherCluster, READY_HEADER } from "../../api/other-cluster.ts";
import type { Service } from "../../api/service.ts";
import type { SynodError } from "../../base/errors/synod-error.ts";
import { badRequest, type Check, described } from "../../base/input/checks.ts";
import { isClusterId } from "../../paxos/ids.ts";

/** A position in a list or in the history, and the cluster that it came from. */
export interface WithClusterId<Position> {
  readonly position: Position;
  readonly cluster: string | null;
}

/**
 * The error for a request whose `Synod-Cluster` header is invalid or names a cluster other than `own`, or else null.
 */
export function refuseCluster({ headers }: IncomingMessage, own: string | null): SynodError | null {
  const named = headers[CLUSTER_HEADER] as string | undefined;
  if (named === undefined) return null;
  if (isClusterId(named)) return otherCluster(named, own);
  return badRequest("The header Synod-Cluster must be the id of a cluster: 32 hexadecimal digits.");
}

/** The header lines by which a client chooses among the members at its endpoints. */
export function handshakeHeaders(service: Service): string[] {
  const { cluster } = service.identity();
  const state = cluster === null ? [] : [`${CLUSTER_HEADER}: ${cluster}`, `${READY_HEADER}: ${service.health().ready}`];
  return [...state, `${PROTOCOL_HEADER}: ${PROTOCOL}`];
}

export function withClusterId(position: string | number, cluster: string | null): string {
  return cluster === null ? String(position) : `${position}.${cluster}`;
}

/** Reads the output of `withClusterId`. `pattern` describes the text that `check` accepts. */
export function readWithClusterId<Position>(pattern: string, check: Check<Position>): Check<WithClusterId<Position>> {
  return described({ type: "string", pattern: `^${pattern}(\\.[0-9a-f]{32})?$` }, (value, path) => {
    const [, position = value, cluster = null] = /^([^.]*)\.([0-9a-f]{32})$/.exec(value as string) ?? [];
    return { position: check(position, path), cluster };
  });
}

/** Throws `SYNOD_ERR_OTHER_CLUSTER` if the position came from another cluster. */
export function positionIn<Position>(
  service: Service,
  given: WithClusterId<Position> | undefined,
): Position | undefined {
  const refusal = otherCluster(given?.cluster ?? null, service.identity().cluster);
  if (refusal !== null) throw refusal;
  return given?.position;
}
