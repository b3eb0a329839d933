import { SynodError } from "../base/errors/synod-error.ts";

/** In a request, the cluster that the caller means. In a response, the cluster of the member. */
export const CLUSTER_HEADER = "synod-cluster";

/** In the response to a client's handshake, whether the member can serve now. */
export const READY_HEADER = "synod-ready";

/**
 * Returns an error if the cluster id in a request (`named`) differs from the member's (`own`), or else null. Session
 * ids and revisions cannot reveal such a mix-up, because every new cluster counts them from 1.
 */
export function otherCluster(named: string | null, own: string | null): SynodError | null {
  if (named === null || own === null || named === own) return null;
  const message = `The request is for cluster ${named}, but this member belongs to cluster ${own}. Nothing was changed.`;
  return new SynodError("SYNOD_ERR_OTHER_CLUSTER", message, { cluster: own });
}
