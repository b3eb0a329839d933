import { expect, it } from "vitest";
import type { Ballot } from "../../src/paxos/ballot.ts";
import type { PaxosCore } from "../../src/paxos/core.ts";
import { slot } from "../../src/paxos/ids.ts";
import type { Input, Role } from "../../src/paxos/interface.ts";
import { type Message, MESSAGE_TYPES, type MessageType } from "../../src/paxos/messages.ts";
import { encodeValue } from "../../src/paxos/value.ts";
import { memberIdOf, memberInfo } from "../../src/simulation/scenario/names.ts";
import { SeededRandom } from "../../src/simulation/scenario/seeded-random.ts";
import { ballot, commands, LoneCore, type LoneCoreOptions, members, snapshotHandle } from "./lone-core.ts";

const SEEDS = 150;
const STEPS = 40;
const TIGHT = { maxMessageBytes: 40, maxInflightBytes: 80, maxAheadBytes: 80, maxChosenBytes: 0, retainedLogBytes: 0 };
const CONFIGURATIONS = [members([1, 2, 3], [4]), members([1, 2]), members([2, 3], [], [1]), members([1])];
const VALUES = [
  encodeValue({ kind: "noop" }),
  encodeValue({ kind: "barrier", ballot: ballot(2, 2) }),
  ...["a", "b", "c", "d"].map((text) => commands(text)),
  ...CONFIGURATIONS.map((configuration) => encodeValue({ kind: "configuration", origin: ballot(1, 2), configuration })),
];
const ADD = { type: "addLearner", member: memberInfo(4) } as const;

const STARTS: [string, Role, (options: LoneCoreOptions) => LoneCore][] = [
  ["follower", "follower", (options) => new LoneCore(options)],
  ["learner", "learner", (options) => new LoneCore({ ...options, configuration: members([2, 3], [1]) })],
  ["removed member", "removed", (options) => new LoneCore({ ...options, configuration: members([2, 3], [], [1]) })],
  ["candidate", "candidate", (options) => new LoneCore(options).campaign()],
  ["new leader", "leader", (options) => new LoneCore(options).lead()],
  ["busy leader", "leader", (options) => new LoneCore(options).serve().propose(1, "a").propose(2, "b")],
  ["leader that changes the members", "leader", (options) => new LoneCore(options).serve().change(ADD)],
];

/** A message whose numbers are near those of `core`, so that it is seldom simply ignored. */
function oddMessage(random: SeededRandom, core: PaxosCore, from: number): Message {
  const at = () => slot(Math.max(0, core.status().chosenThrough + random.pick([-3, -1, 0, 1, 1, 1, 2, 2, 3, 4])));
  const near = (): Ballot =>
    random.chance(core.leads || core.isCampaigning ? 0.95 : 0.6)
      ? core.ballot
      : ballot(Math.max(0, core.ballot.round + random.integer(-1, 1)), random.pick([from, from, 1, 3]));
  const valueAt = (where: number) =>
    (random.chance(0.7) ? core.log.slice(where, where, 0)[0]?.value : undefined) ?? random.pick(VALUES);
  const some = <T>(make: (index: number) => T) => Array.from({ length: random.below(4) }, (_, index) => make(index));
  const [fromSlot, chosenThrough, nonce, yes] = [at(), at(), random.below(8), random.chance(0.7)];
  const values = some((index) => valueAt(fromSlot + index));
  const report = (where = at()) => ({ slot: where, ballot: near(), chosen: random.chance(0.5), value: valueAt(where) });
  const entries = some(() => report()).sort((a, b) => a.slot - b.slot);
  const fields: { [T in MessageType]: Omit<Extract<Message, { type: T }>, "type"> } = {
    preVote: { nonce },
    preVoteReply: { nonce, granted: yes, promised: near(), chosenThrough },
    prepare: { ballot: near(), fromSlot },
    promise: { ballot: near(), fromSlot, entries, nextSlot: yes ? null : at(), chosenThrough },
    promiseNeedsSnapshot: { ballot: near(), snapshotSlot: fromSlot },
    reject: { ballot: near(), promised: near() },
    accept: { ballot: near(), firstSlot: fromSlot, values, chosenThrough },
    accepted: { ballot: near(), from: fromSlot, through: chosenThrough },
    acceptGap: { ballot: near(), expected: fromSlot },
    heartbeat: { ballot: near(), nonce, chosenThrough },
    heartbeatReply: { ballot: near(), nonce, chosenThrough, durableThrough: fromSlot },
    catchUp: { fromSlot, gap: yes },
    chosenEntries: { promised: near(), fromSlot, values, chosenThrough },
    needsSnapshot: { snapshotSlot: fromSlot },
    readIndexRequest: { nonce },
    readIndexReply: { ballot: near(), nonce, slot: fromSlot },
    transferLeadership: { ballot: near(), nonce },
    resign: { ballot: near(), successor: memberIdOf(random.integer(1, 4)), chosenThrough },
  };
  const type = random.pick<MessageType>(random.chance(0.6) ? MESSAGE_TYPES : ["promise", "accept", "accepted"]);
  return { type, ...fields[type] } as Message;
}

/** A correct member may give its core these inputs between the messages. */
function ownInput(random: SeededRandom, lone: LoneCore, step: number): Input {
  const peer = memberIdOf(random.integer(2, 4));
  const applied = lone.chosen.at(-1)?.slot ?? 0;
  const read = lone.logReads.shift();
  if (read !== undefined) return { type: "logRead", read, values: VALUES.slice(0, random.below(2)) };
  const wanted = lone.snapshots.shift();
  if (wanted !== undefined && random.chance(0.3))
    return { type: "snapshotInstalled", handle: snapshotHandle(wanted.slot) };
  const change = random.chance(0.5) ? ADD : ({ type: "remove", memberId: memberIdOf(random.integer(1, 3)) } as const);
  return random.pick<Input>([
    { type: "tick", nowMs: 40 * step, random: random.next() },
    { type: "durable", record: lone.records.length },
    { type: "propose", proposalId: 10 + step, commands: [Uint8Array.of(step)] },
    { type: "read", readId: step },
    { type: "campaign" },
    { type: random.pick(["linkUp", "linkDown"] as const), peer },
    { type: "snapshotTaken", handle: snapshotHandle(applied) },
    { type: "transferLeadership", target: peer, stopping: random.chance(0.5) },
    { type: "changeConfiguration", request: { changeId: 10 + step, change, plannedFrom: null, force: true } },
  ]);
}

function feed(random: SeededRandom, lone: LoneCore): void {
  const { core } = lone;
  lone.fastDisk = random.chance(0.7);
  for (let step = 0; step < STEPS; step++) {
    const sender = random.pick([2, 2, 2, 3, 3, 4]);
    const [from, message] = [memberIdOf(sender), oddMessage(random, core, sender)];
    if (core.faultIn(from, message) === null) core.step({ type: "message", from, message });
    if (random.chance(0.5)) core.step(ownInput(random, lone, step));
    // A member takes the effects of several inputs together.
    if (random.chance(0.6)) lone.settle();
  }
}

it.each(STARTS)("no message that passes the check reaches an assertion of a %s", (_name, role, start) => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new SeededRandom(seed);
    const lone = start({ thrifty: random.chance(0.5), limits: random.chance(0.5) ? TIGHT : {} });
    expect(lone.core.status().role).toBe(role);
    expect(() => feed(random, lone), `seed ${seed}`).not.toThrow();
  }
});
