import { SynodError } from "./errors/synod-error.ts";
import { atLimit, type LimitName } from "./limit-reached.ts";
import { LIMITS } from "./limits.ts";

/** What a caller can do about each limit at which a member answers `SYNOD_ERR_BUSY`. */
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
  eventStreams: "Close some, or ask another member.",
  tokenChecks: "Reuse tokens, and retry with a delay.",
  replicaCalls: "Await some calls before you make more.",
  replicaCallBytes: "Await some calls before you make more, or send smaller commands.",
} satisfies Partial<Record<LimitName, string>>;

type BusyLimit = keyof typeof ADVICE;

/** Each limit has the name of its row in docs/reference/limits.md, so that a search for the message finds it. */
const ROWS = {
  ...LIMITS,
  connections: { what: "Connections to one member" },
  memory: { what: "Memory for clients" },
};

/** The error that names a limit and says what to do. Use it if the refusal is counted elsewhere, or not at all. */
export function busyError(limit: BusyLimit): SynodError {
  const message = `The limit "${ROWS[limit].what}" is reached, so the request was not executed. ${ADVICE[limit]}`;
  return new SynodError("SYNOD_ERR_BUSY", message);
}

/** Like `busyError`, and counts the refusal in `synod_limits_reached_total`. */
export function busyAtLimit(limit: BusyLimit): SynodError {
  return atLimit(limit, busyError(limit));
}
