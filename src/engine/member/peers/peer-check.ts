import { isConfiguration } from "../../../paxos/configuration.ts";
import type { Message } from "../../../paxos/messages.ts";
import type { SnapshotHandle } from "../../../paxos/records.ts";
import type { CommandRules } from "../../state-machine.ts";
import type { PeerMessage } from "./peer-messages.ts";
import { MAX_EPOCHS } from "../apply/log-outline.ts";

/**
 * The largest command that a peer may forward: far above what any port accepts from a client, but small enough for the
 * messages that replicate it.
 */
const MAX_COMMAND_BYTES = 16 * 1024 * 1024;
/**
 * The highest log time (the cluster's clock for leases) that a peer may announce. No real clock gets there. Without
 * this limit, the next leader could adopt a time so large that no deadline could be added to it.
 */
const MAX_LOG_TIME_MS = 2 ** 52;

type PaxosCheck = (message: Message) => string | null;

/**
 * The rule that this message breaks; null if there is none (rule 27a, sound messages). `faultInPaxos` checks a message
 * against the state of the core.
 */
export function faultOfPeer(
  message: PeerMessage,
  cluster: string,
  rules: Required<CommandRules>,
  faultInPaxos: PaxosCheck,
): string | null {
  if (message.type === "paxos") return faultInPaxos(message.message);
  if (message.type === "forward") return faultInForwarded(message.commands, rules);
  if (message.type === "snapshotChunk") return faultInSnapshot(message.handle, cluster, faultInPaxos);
  if (message.type === "time" && message.timeMs > MAX_LOG_TIME_MS) return "its log time is too high";
  return null;
}

/** Checks forwarded commands before they reach the log, where a bad one would stop every member at every start. */
function faultInForwarded(commands: readonly Uint8Array[], rules: Required<CommandRules>): string | null {
  for (const command of commands) {
    if (command.length > MAX_COMMAND_BYTES) return "it forwards a command that is too large";
    if (rules.isLeaderOnly(command)) return "it forwards a command that only a leader makes";
  }
  return null;
}

function faultInSnapshot(handle: SnapshotHandle, cluster: string, faultInPaxos: PaxosCheck): string | null {
  if (handle.cluster !== cluster) return "its snapshot belongs to another cluster";
  if (!isConfiguration(handle.configuration)) return "a configuration is invalid";
  if (handle.epochs.length > MAX_EPOCHS) return "its snapshot has too many epochs";
  // Validate the snapshot's slot and promised ballot as if they had come in an empty `chosenEntries` message.
  const { promised, slot: fromSlot } = handle;
  return faultInPaxos({ type: "chosenEntries", promised, fromSlot, chosenThrough: fromSlot, values: [] });
}
