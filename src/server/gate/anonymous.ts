import { SynodError } from "../../base/errors/synod-error.ts";
import { ACCEPT_ALL, ACCESS_FILE } from "../../security/access/access-file.ts";

/** The state of etcd's authentication, which also closes synod's own API to anonymous clients. */
export interface EtcdLogins {
  readonly areRequired: boolean;
  /** Resolves once the member's state is recent enough to tell. Null if it already is. */
  catchUp(): Promise<void> | null;
}

const TO_OPEN = `To open the data to everybody, write ${ACCEPT_ALL} into ${ACCESS_FILE} in each member's --key-dir.`;

export const ONLY_LOCAL = `This member has no ${ACCESS_FILE}, so it serves anonymous clients only on its own machine, and no forwarded requests. Nothing was changed. Use the cluster key (SYNOD_KEY_DIR), or give clients tokens with \`synod secure init\`. For etcd's clients, enable authentication on the member's machine. ${TO_OPEN}`;

export function loginRequired(): SynodError {
  return new SynodError(
    "SYNOD_ERR_UNAUTHENTICATED",
    `etcd's authentication is enabled, so this member serves no anonymous clients. Nothing was changed. Log in on the etcd port, or use the cluster key (SYNOD_KEY_DIR). For tokens, see docs/how-to/security.md. ${TO_OPEN} This port then ignores etcd's users.`,
  );
}
