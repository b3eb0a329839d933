import { SynodError } from "./errors/synod-error.ts";
import type { ErrorCode } from "./errors/table.ts";
import { atLimit, type LimitName } from "./limit-reached.ts";
import { LIMITS } from "./limits.ts";

/** The advice for each limit whose error code, such as `SYNOD_ERR_BUSY`, has several causes. */
const ADVICE = {
  connections: "Reuse one client, and close those that you no longer need. Or raise the member's limit of open files.",
  memory:
    "Reuse one client, close unused ones, watch a common prefix, and transfer fewer large values at once. Or give the members more memory.",
  pendingWrites: "Send fewer or smaller writes at once.",
  pacedWrites: "Send fewer transactions over large ranges at once.",
  writeWaitMs: "Writes arrive faster than the cluster commits them. Send fewer, or give it faster disks and more CPU.",
  pendingReads: "Send fewer reads at once.",
  waitingReads: "Send fewer large reads and transactions at once.",
  linkRequests: "Wait for responses before you send more requests.",
  linkWatches: "Watch a prefix that the keys have in common.",
  linkUnsentBytes: "Read responses faster, or ask for fewer large values at once.",
  httpWatches: "Close some, watch a common prefix, or use the client library.",
  queueBytes: "Keep no data under the name of a lock, and let fewer wait.",
  eventStreams: "Close some, or ask another member.",
  tokenChecks: "Reuse tokens, and retry with a delay.",
  replicaCalls: "Await some calls before you make more.",
  replicaCallBytes: "Await some calls before you make more, or send smaller commands.",
  sessionWindow: "Wait for the oldest write of the session before you send more.",
  sessionResults:
    "Send fewer writes at once, and close clients before they exit. Results of lost clients go after two minutes.",
  idempotencyKeys: "Each key stays for ten minutes. Use fewer: the client library needs none for its own retries.",
  keptBytes: "Use fewer idempotency keys, send fewer writes at once, or raise maxBytes.",
  ruleBytes: "Delete keys, or raise maxBytes.",
  ruleLeases: "Hold fewer locks and leases at once, or raise maxLeases.",
  leaseBytes: "Let keys share a lease instead of a TTL each, or raise maxBytes.",
  scannedKeys: "Narrow the ranges, or read them outside a transaction.",
  copiedBytes: "Split the transaction.",
} satisfies Partial<Record<LimitName, string>>;

export type RefusingLimit = keyof typeof ADVICE;

/** Checks the name of a limit in a decoded result. A later release may know further ones. */
export function isRefusingLimit(name: string): name is RefusingLimit {
  return Object.hasOwn(ADVICE, name);
}

/** Each limit's name in error messages. It matches a row in docs/reference/limits.md, so that users can look it up. */
const ROWS = {
  ...LIMITS,
  connections: { what: "Connections to one member" },
  memory: { what: "Memory for clients" },
  ruleBytes: { what: "maxBytes of an access rule" },
  ruleLeases: { what: "maxLeases of an access rule" },
  leaseBytes: { what: "Leases and TTLs of a client with maxBytes" },
};

/** The error that names a limit and says what to do. Use it if the refusal is counted elsewhere, or not at all. */
export function limitError(limit: RefusingLimit, code: ErrorCode = "SYNOD_ERR_BUSY"): SynodError {
  const message = `The limit "${ROWS[limit].what}" is reached, so the request was not executed. ${ADVICE[limit]}`;
  return new SynodError(code, message);
}

/** The error for a refusal with this code. If a limit caused the refusal, the message names it. */
export function errorForCode(code: ErrorCode, limit: RefusingLimit | undefined): SynodError {
  return limit === undefined ? new SynodError(code) : limitError(limit, code);
}

/** Like `limitError`, and counts the refusal in `synod_limits_reached_total`. */
export function busyAtLimit(limit: RefusingLimit): SynodError {
  return atLimit(limit, limitError(limit));
}
