import { SynodError } from "../../base/errors/synod-error.ts";
import { ACCEPT_ALL, ACCESS_FILE } from "../../security/access/access-file.ts";

/** What the gate needs to know about etcd's authentication, which also closes synod's own API to anonymous clients. */
export interface EtcdLogins {
  readonly areRequired: boolean;
  /** Resolves once the member's state is recent enough to tell. Null if it already is. */
  catchUp(): Promise<void> | null;
}

const WAYS_IN = `Nothing was changed. Use the cluster key (SYNOD_KEY_DIR), or give clients tokens with \`synod secure init\`. To open the data to everybody, write ${ACCEPT_ALL} into ${ACCESS_FILE} in each member's key directory.`;

export const ONLY_LOCAL = `This member has no ${ACCESS_FILE}, so it serves anonymous clients only on its own machine, and not through a proxy. ${WAYS_IN}`;

export function loginRequired(): SynodError {
  const why = "etcd's authentication is enabled, so this member serves no anonymous clients. Log in on the etcd port.";
  return new SynodError("SYNOD_ERR_UNAUTHENTICATED", `${why} ${WAYS_IN}`);
}
