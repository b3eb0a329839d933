import { ZERO_BALLOT } from "../../../src/paxos/ballot.ts";
import { slot } from "../../../src/paxos/ids.ts";
import type { Message } from "../../../src/paxos/messages.ts";
import type { Storage } from "../../../src/engine/storage/interface.ts";
import { LoneMember } from "./lone-member.ts";

/** Answers all messages of the member as a follower with an empty log would. Returns the messages. */
export async function follow(lone: LoneMember): Promise<Message[]> {
  const heard: Message[] = [];
  for (let round = 0; lone.sent.length > 0; round++) {
    if (round > 20) throw new Error("the member does not come to rest");
    for (const sent of lone.sent.splice(0)) {
      if (sent.type !== "paxos") continue;
      heard.push(sent.message);
      const answer = answerOf(sent.message);
      if (answer !== null) await lone.receive({ type: "paxos", message: answer });
    }
  }
  return heard;
}

function answerOf(message: Message): Message | null {
  const chosenThrough = slot(0);
  if (message.type === "preVote")
    return { type: "preVoteReply", nonce: message.nonce, granted: true, promised: ZERO_BALLOT, chosenThrough };
  if (message.type === "prepare") return { ...message, type: "promise", entries: [], nextSlot: null, chosenThrough };
  if (message.type !== "accept") return null;
  const through = slot(message.firstSlot + message.values.length - 1);
  return { type: "accepted", ballot: message.ballot, from: message.firstSlot, through };
}

export async function startLeader(
  options: ConstructorParameters<typeof LoneMember>[1] = {},
  disk: Partial<Storage> & { hangs?: boolean } = {},
): Promise<LoneMember> {
  const append: Storage["append"] = (records, firstRecord) => {
    if (!disk.hangs) setImmediate(() => lone.member.durable(firstRecord + records.length - 1));
  };
  const lone: LoneMember = new LoneMember({ ...disk, append }, options);
  for (let tries = 0; !lone.member.leads; tries++) {
    if (tries > 100) throw new Error("the member does not become the leader");
    await lone.passes(100);
    await follow(lone);
  }
  return lone;
}
