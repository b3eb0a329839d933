import { Code } from "../../net/grpc/call.ts";
import { ONLY_LOCAL } from "../../server/gate/anonymous.ts";
import type { Denial } from "../../store/etcd-users/denial.ts";
import { EtcdError } from "../errors.ts";

export type Reason =
  | Denial
  | "invalidToken"
  | "wrongPassword"
  | "noPermission"
  | "noRootPassword"
  | "fixedRoot"
  | "tooRemote";

/** Clients recognize these errors by their exact text. `tableFull` and the last three are synod's own. */
const ERRORS: Record<Reason, readonly [keyof typeof Code, string]> = {
  noUser: ["invalidArgument", "user name is empty"],
  stalePrincipal: ["invalidArgument", "revision of auth store is old"],
  permissionDenied: ["permissionDenied", "permission denied"],
  notEnabled: ["failedPrecondition", "authentication is not enabled"],
  noRootUser: ["failedPrecondition", "root user does not exist"],
  noRootRole: ["failedPrecondition", "root user does not have root role"],
  userExists: ["failedPrecondition", "user name already exists"],
  userNotFound: ["failedPrecondition", "user name not found"],
  emptyRole: ["invalidArgument", "role name is empty"],
  roleExists: ["failedPrecondition", "role name already exists"],
  roleNotFound: ["failedPrecondition", "role name not found"],
  roleNotGranted: ["failedPrecondition", "role is not granted to the user"],
  permissionNotGranted: ["failedPrecondition", "permission is not granted to the role"],
  invalidChange: ["invalidArgument", "invalid auth management"],
  tableFull: ["resourceExhausted", "too many users, roles or permissions; delete some first"],
  invalidToken: ["unauthenticated", "invalid auth token"],
  wrongPassword: ["invalidArgument", "authentication failed, invalid user ID or password"],
  noPermission: ["invalidArgument", "permission not given"],
  noRootPassword: ["unavailable", "the root password is not set yet; see the member's log"],
  fixedRoot: ["failedPrecondition", "the member's settings require its root password; change it there"],
  tooRemote: ["permissionDenied", ONLY_LOCAL],
};

/** A request was rejected by etcd's access control (users and roles). */
export class AuthError extends EtcdError {
  /** Clients match this exact text to decide whether to log in again. */
  override readonly cancelReason: string;

  constructor(reason: Reason) {
    const [code, text] = ERRORS[reason];
    super(Code[code], `etcdserver: ${text}`);
    this.cancelReason = `rpc error: code = ${code.charAt(0).toUpperCase()}${code.slice(1)} desc = ${this.message}`;
  }
}
