/** One row of the error table: what a code means to a caller. */
export interface ErrorKind {
  /** HTTP status of the response that carries the code. */
  readonly status: number;
  /** The same request can be sent again unchanged, and may then succeed. */
  readonly retryable: boolean;
  /**
   * The request may or may not have taken effect. If `retryable` is false, sending it again is safe only with an
   * idempotency key or in a session.
   */
  readonly outcomeUnknown: boolean;
  /** The default error message. */
  readonly meaning: string;
}

type Row = (status: number, meaning: string) => ErrorKind;

/** Not executed. The same request will fail again. */
const final: Row = (status, meaning) => ({ status, retryable: false, outcomeUnknown: false, meaning });
/** Not executed. The same request may succeed later. */
const temporary: Row = (status, meaning) => ({ status, retryable: true, outcomeUnknown: false, meaning });
/** May have been executed. */
const unknown: Row = (status, meaning) => ({ status, retryable: false, outcomeUnknown: true, meaning });
/** May have been executed, but sending it again is safe: it does not take effect twice. */
const repeatable: Row = (status, meaning) => ({ status, retryable: true, outcomeUnknown: true, meaning });

/** Every error code of synod. `npm run generate reference` copies the rows to docs/reference/errors.md. */
export const ERRORS = {
  // Reading and writing keys
  SYNOD_ERR_NOT_FOUND: final(404, "The key does not exist."),
  SYNOD_ERR_KEY_LENGTH: final(400, "A key must be 1 to 8,192 bytes long."),
  SYNOD_ERR_VALUE_TOO_LARGE: final(413, "A value can be at most 1,572,864 bytes long."),
  SYNOD_ERR_PRECONDITION: final(
    412,
    "The key's revision is not the one given as prevRevision. Nothing was changed. Read the key again, then decide.",
  ),
  SYNOD_ERR_IDEMPOTENCY_MISMATCH: final(
    422,
    "This idempotency key or sequence number was already used for a different request. Use a new one for each request.",
  ),
  SYNOD_ERR_SESSION_EXPIRED: unknown(
    410,
    "The session has ended. The request may have been executed before that. Open a new session.",
  ),
  SYNOD_ERR_OUTCOME_UNKNOWN: unknown(
    504,
    "No response arrived in time. The request may have been executed, or may still be.",
  ),
  SYNOD_ERR_TIMEOUT: temporary(504, "The request timed out. Nothing was changed."),
  SYNOD_ERR_NO_LEADER: temporary(503, "The cluster has no leader that this member can reach. Nothing was changed."),
  SYNOD_ERR_BUSY: temporary(503, "Too many requests are waiting. This one was not executed. Retry with a delay."),
  SYNOD_ERR_NO_SPACE: temporary(
    507,
    "The members are out of disk space or memory. Nothing was changed. Deleting keys frees memory, but a full disk usually needs a larger volume.",
  ),
  SYNOD_ERR_QUOTA: final(
    507,
    "An access rule limits the bytes, leases or watches of this client, and it has reached that limit. Nothing was changed.",
  ),

  // Transactions, leases and history
  SYNOD_ERR_TRANSACTION: final(
    400,
    "The transaction is not valid. Nothing was changed. The message says which of its steps is wrong.",
  ),
  SYNOD_ERR_ANSWER_TOO_LARGE: final(
    413,
    "The previous records that this transaction asks for exceed 1 MiB. Nothing was changed. Ask for fewer of them.",
  ),
  SYNOD_ERR_TOO_EXPENSIVE: final(
    413,
    "The transaction would scan too many keys or copy too many bytes. Nothing was changed. Narrow its ranges, or split it.",
  ),
  SYNOD_ERR_NO_SUCH_LEASE: final(
    404,
    "The lease does not exist. It has ended or was never granted. Grant a new one, and write its keys again.",
  ),
  SYNOD_ERR_LEASE_EXISTS: final(409, "Another lease has this id. Leave the id out to get a free one."),
  SYNOD_ERR_LEASE_INHERITED: final(
    410,
    "This cluster inherited the lease from an earlier cluster, so it cannot be renewed. Grant a new one, and write its keys again.",
  ),
  SYNOD_ERR_TTL: final(400, "The TTL of a lease must be from 1 second to 30 days."),
  SYNOD_ERR_LOCK_LOST: final(
    412,
    "The lock that guards this write is no longer held: its key is gone or belongs to a later holder. Nothing was changed.",
  ),
  SYNOD_ERR_LOCK_HELD: temporary(409, "Another process holds the lock. Nothing was changed."),
  SYNOD_ERR_WAITING: temporary(409, "This caller still waits for the lock. Repeat the request to keep its place."),
  SYNOD_ERR_OTHER_LIMIT: final(409, "Others use this semaphore or lock with another limit. Nothing was changed."),
  SYNOD_ERR_PARTITION_STOPPED: temporary(
    500,
    "The function of a partition has ended early or could not start. The worker tries again.",
  ),
  SYNOD_ERR_COMPACTED: final(
    410,
    "The history of this revision was compacted. Read the current state, then continue from its revision.",
  ),
  SYNOD_ERR_FUTURE_REVISION: final(400, "The store has not reached this revision yet. Give an earlier one."),
  SYNOD_ERR_UPDATING: temporary(
    503,
    "Some members still run a version of synod that does not support this request. Nothing was changed. Update them first.",
  ),

  // Any request
  SYNOD_ERR_BAD_REQUEST: final(400, "A parameter, header or body of the request is malformed."),
  SYNOD_ERR_NO_ROUTE: final(404, "The API has no such path."),
  SYNOD_ERR_METHOD: final(405, "The path does not support this method. The header Allow lists its methods."),
  SYNOD_ERR_OTHER_CLUSTER: final(
    409,
    "Another cluster answers in the place of the one that this call, watch or position belongs to. Nothing was changed. Read the current state again.",
  ),
  SYNOD_ERR_OTHER_MACHINE: final(
    409,
    "This member runs another state machine than the request, the directory or the cluster needs. Nothing was changed.",
  ),
  SYNOD_ERR_HOST_NAME: final(
    421,
    "This member does not answer requests to this host name. Use its IP address, or allow the name: with --allow-host NAME, or on Kubernetes in spec.security.allowedHosts.",
  ),
  SYNOD_ERR_UNTRUSTED: final(
    401,
    "This request needs the cluster's key. Nothing was changed. On the command line, pass the key with --key-dir DIRECTORY.",
  ),
  SYNOD_ERR_TLS_REQUIRED: final(
    426,
    "This cluster requires TLS. Use https:// with the cluster's CA and a token. For the CLI and the client library, set SYNOD_CREDENTIALS to a directory with ca.crt and token. The CLI also accepts the cluster key, in SYNOD_KEY_DIR.",
  ),
  SYNOD_ERR_NO_UPGRADE: final(
    426,
    "A proxy has dropped the Upgrade header of this WebSocket request, or another that it needs. Let the proxy pass the headers Upgrade, Connection and synod-protocol over HTTP/1.1, or let it forward plain TCP.",
  ),
  SYNOD_ERR_UNAUTHENTICATED: final(
    401,
    "This request needs a valid token. Nothing was changed. For the CLI and the client library, set SYNOD_CREDENTIALS to a directory with ca.crt and token. The CLI also accepts the cluster key, in SYNOD_KEY_DIR.",
  ),
  SYNOD_ERR_FORBIDDEN: final(403, "No access rule allows this request. Nothing was changed."),
  SYNOD_ERR_UNREACHABLE: temporary(502, "The address does not respond. The request was not executed."),
  SYNOD_ERR_UNHEALTHY: temporary(503, "A member is not live, or a voter is not ready."),
  SYNOD_ERR_WRITE_LOST: final(500, "`synod check` did not find a write that the cluster had acknowledged."),
  SYNOD_ERR_INTERNAL: unknown(500, "An unexpected error occurred in synod. The member's log has the details."),

  // The client library
  SYNOD_ERR_BAD_VALUE: final(422, "The value is not text, is not JSON, or does not fit the schema."),
  SYNOD_ERR_RESULT_LOST: unknown(410, "The transaction was executed, but what it read cannot be returned."),
  SYNOD_ERR_TICK_SKIPPED: final(409, "A tick of a scheduled job was skipped. In the client, this is a warning."),
  SYNOD_ERR_STILL_RUNNING: final(
    409,
    "A function runs on after its lock was lost, or long after its drain began. This is only ever a warning.",
  ),
  SYNOD_ERR_DEADLOCK: final(
    409,
    "A function holds a lock, and may wait forever for another or the same one. This is only ever a warning.",
  ),
  SYNOD_ERR_KEY_TAKEN: final(409, "Another registration has taken over the key. This is only ever a warning."),
  SYNOD_ERR_CLOSED: final(410, "The client is closed."),

  // Your own state machine
  SYNOD_ERR_REJECTED: final(422, "The machine's `apply` threw. Nothing was changed."),
  SYNOD_ERR_BAD_DATA: final(422, "The value is not plain data, or it is too large. Nothing was changed."),
  SYNOD_ERR_CALLBACK: final(500, "A listener or a snapshot function of your program threw."),
  SYNOD_ERR_SIMULATION: final(
    422,
    "`simulate` found a mistake. The message has its story, and a seed that repeats it.",
  ),

  // The member cannot serve requests
  SYNOD_ERR_NOT_BOOTSTRAPPED: temporary(503, "This member does not belong to a cluster yet."),
  SYNOD_ERR_STARTING: temporary(503, "This member is still loading its state. The request was not executed."),
  SYNOD_ERR_DISK_STALLED: temporary(
    503,
    "This member's disk does not respond. The request was not executed. Ask another member.",
  ),
  SYNOD_ERR_STOPPING: temporary(503, "This member is shutting down. The request was not executed. Ask another member."),
  SYNOD_ERR_LEFT: temporary(
    503,
    "This member was removed from the cluster. The request was not executed. Ask another member.",
  ),
  SYNOD_ERR_FORKED: temporary(
    503,
    "This member's log differs from another member's, and its side has no quorum. Ask another member.",
  ),
  SYNOD_ERR_DIVERGED: temporary(
    503,
    "This replica's state differs from another's, and no majority confirms it. Restart it with the others' code.",
  ),
  SYNOD_ERR_FENCED: final(
    503,
    "This member has stopped serving and voting to protect the cluster. GET /v1/status says why. Ask another member.",
  ),

  // Changing members and leadership
  SYNOD_ERR_NO_SUCH_MEMBER: final(404, "The cluster has no such member. GET /v1/members lists all members."),
  SYNOD_ERR_MEMBER_REMOVED: final(
    409,
    "A member with this id was removed and cannot return. Delete its data directory, then add it as a new member.",
  ),
  SYNOD_ERR_NAME_TAKEN: final(
    409,
    "Another member has this name. Choose another name, or remove or replace that member.",
  ),
  SYNOD_ERR_TOO_MANY_MEMBERS: final(
    409,
    "A cluster can have at most 9 voters and 9 learners. Remove one before you add another.",
  ),
  SYNOD_ERR_LAST_VOTER: final(409, "The last voter cannot be removed. Add and promote another member first."),
  SYNOD_ERR_CHANGE_PENDING: temporary(
    409,
    "An earlier membership change is not complete yet. Nothing was changed. Retry when GET /v1/members shows pending: false.",
  ),
  SYNOD_ERR_STALE_CONFIGURATION: final(
    409,
    "The members have changed since you read them. Nothing was changed. Read GET /v1/members again, then decide.",
  ),
  SYNOD_ERR_CHANGE_UNKNOWN: repeatable(
    504,
    "No response arrived in time. The change may have been made, or may still be. Send it again: a change is never made twice.",
  ),
  SYNOD_ERR_LEARNER_LAGS: temporary(
    409,
    "The learner has not caught up or does not respond, so it cannot vote yet. Retry when GET /v1/members shows caughtUp: true.",
  ),
  SYNOD_ERR_NO_LIVE_QUORUM: final(
    409,
    "Too few of the remaining voters are alive to form a quorum. Nothing was changed. Restart or replace the others first. If they will be back soon, you can use force.",
  ),
  SYNOD_ERR_NO_SUCCESSOR: temporary(
    409,
    "Cannot remove the leader: no other voter can reach a quorum. Nothing was changed. Restore connectivity between the other voters, then retry.",
  ),

  // Bootstrapping and resetting a member
  SYNOD_ERR_ALREADY_BOOTSTRAPPED: final(409, "This member already belongs to a cluster. Nothing was changed."),
  SYNOD_ERR_WRONG_MEMBER_ID: final(409, "The request is meant for a member with another id. Nothing was changed."),
  SYNOD_ERR_MEMBER_NEEDED: final(
    409,
    "This member still belongs to its cluster, which may need its data. Nothing was changed. Remove the member before you reset it.",
  ),

  // Backups
  SYNOD_ERR_BUCKET: final(
    502,
    "A request to an S3 bucket failed, or the bucket corrupted an upload. Older backups are intact.",
  ),
  SYNOD_ERR_BAD_BACKUP: final(
    422,
    "This is not a complete backup that this release of synod can read. Nothing was changed. Use another one.",
  ),
  SYNOD_ERR_NO_RESTORE_POINT: final(
    404,
    "The archive does not have that point, or has several. Nothing was changed. See `synod backup list`.",
  ),

  // Starting a member
  SYNOD_ERR_DIRECTORY_LOCKED: final(409, "Another member or command is using this data directory. Stop it first."),
  SYNOD_ERR_ETCD_DATA: final(
    409,
    "The data directory has etcd's data. Nothing was changed. Import a snapshot of etcd.",
  ),
  SYNOD_ERR_VERSION: final(
    409,
    "This release of synod does not know the format of the data directory, or the state version of the cluster. Nothing was changed. Use the release that wrote the data.",
  ),
  SYNOD_ERR_CORRUPT: final(500, "Data on disk is corrupt: its checksum does not match."),
  SYNOD_ERR_DISK: final(500, "The disk reported an error."),

  // The local cluster of `synod dev`
  SYNOD_ERR_NODE_STATE: final(409, "The node's current state does not allow this."),
  SYNOD_ERR_NODES_DIFFER: final(409, "The existing local cluster has a different number of nodes."),

  // Kubernetes
  SYNOD_ERR_RECOVERY: final(409, "A recovery or a restore on Kubernetes has stopped before it was complete."),
  SYNOD_ERR_KUBERNETES: temporary(502, "A request to the Kubernetes API server failed."),
} as const satisfies Record<string, ErrorKind>;

/** The `code` of a `SynodError`. */
export type ErrorCode = keyof typeof ERRORS;
