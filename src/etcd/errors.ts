import { SynodError } from "../base/errors/synod-error.ts";
import type { ErrorCode } from "../base/errors/table.ts";
import { Code } from "../net/grpc/call.ts";

/** An error as etcd's clients see it. */
export class EtcdError extends Error {
  override name = "EtcdError";
  readonly code: Code;
  /** The reason sent to the client when this error cancels a watch. */
  readonly cancelReason: string = this.message;

  constructor(code: Code, message: string) {
    super(message);
    this.code = code;
  }
}

/** Clients recognize these errors by their exact text. */
const KNOWN = {
  "key is not provided": Code.invalidArgument,
  "key not found": Code.invalidArgument,
  "value is provided": Code.invalidArgument,
  "lease is provided": Code.invalidArgument,
  "too many operations in txn request": Code.invalidArgument,
  "duplicate key given in txn request": Code.invalidArgument,
  "invalid downgrade target version": Code.invalidArgument,
  "invalid sort option": Code.invalidArgument,
  "request is too large": Code.invalidArgument,
  "mvcc: required revision has been compacted": Code.outOfRange,
  "mvcc: required revision is a future revision": Code.outOfRange,
  "too large lease TTL": Code.outOfRange,
  "mvcc: database space exceeded": Code.resourceExhausted,
  "corrupt cluster": Code.dataLoss,
  "too many requests": Code.resourceExhausted,
  "requested lease not found": Code.notFound,
  "lease already exists": Code.failedPrecondition,
  "member not found": Code.notFound,
  "given member URLs are invalid": Code.invalidArgument,
  "Peer URLs already exists": Code.failedPrecondition,
  "too many learner members in cluster": Code.failedPrecondition,
  "can only promote a learner member": Code.failedPrecondition,
  "can only promote a learner member which is in sync with leader": Code.failedPrecondition,
  "re-configuration failed due to not enough started members": Code.failedPrecondition,
  "not leader": Code.failedPrecondition,
  "bad leader transferee": Code.failedPrecondition,
  "unhealthy cluster": Code.unavailable,
  "not capable": Code.failedPrecondition,
  "permission denied": Code.permissionDenied,
  "no leader": Code.unavailable,
  "server stopped": Code.unavailable,
  "request timed out": Code.unavailable,
} as const;

type Text = keyof typeof KNOWN;

export function etcdError(text: Text): EtcdError {
  return new EtcdError(KNOWN[text], `etcdserver: ${text}`);
}

const TEXTS: Partial<Record<ErrorCode, Text>> = {
  SYNOD_ERR_NOT_FOUND: "key not found",
  SYNOD_ERR_VALUE_TOO_LARGE: "request is too large",
  SYNOD_ERR_COMPACTED: "mvcc: required revision has been compacted",
  SYNOD_ERR_FUTURE_REVISION: "mvcc: required revision is a future revision",
  SYNOD_ERR_NO_SPACE: "mvcc: database space exceeded",
  SYNOD_ERR_CORRUPT: "corrupt cluster",
  SYNOD_ERR_BUSY: "too many requests",
  SYNOD_ERR_NO_SUCH_LEASE: "requested lease not found",
  SYNOD_ERR_LEASE_EXISTS: "lease already exists",
  SYNOD_ERR_NO_SUCH_MEMBER: "member not found",
  SYNOD_ERR_MEMBER_REMOVED: "member not found",
  SYNOD_ERR_LEARNER_LAGS: "can only promote a learner member which is in sync with leader",
  SYNOD_ERR_LAST_VOTER: "re-configuration failed due to not enough started members",
  SYNOD_ERR_NO_LIVE_QUORUM: "unhealthy cluster",
  SYNOD_ERR_UPDATING: "not capable",
  SYNOD_ERR_NO_LEADER: "no leader",
  SYNOD_ERR_STOPPING: "server stopped",
  SYNOD_ERR_TIMEOUT: "request timed out",
};

/** Errors about limits that etcd lacks. They keep synod's message, because etcd's texts would name a wrong cause. */
const OWN_LIMITS: readonly ErrorCode[] = ["SYNOD_ERR_QUOTA"];

/** Translates an error for etcd's clients. Returns null for an unexpected one, which is a bug in synod. */
export function toEtcdError(error: unknown): EtcdError | null {
  if (error instanceof EtcdError) return error;
  if (!(error instanceof SynodError)) return null;
  const { status, outcomeUnknown } = error.kind;
  const text = TEXTS[error.code];
  if (text !== undefined) return etcdError(text);
  if (OWN_LIMITS.includes(error.code)) return new EtcdError(Code.resourceExhausted, `${error.code}: ${error.message}`);
  if (outcomeUnknown) return etcdError("request timed out");
  if (status === 401 || status === 403) return etcdError("permission denied");
  return new EtcdError(status >= 500 ? Code.unavailable : Code.invalidArgument, `${error.code}: ${error.message}`);
}
