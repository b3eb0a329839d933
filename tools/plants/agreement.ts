import type { Plant } from "./plant.ts";
import { NO_PROMISE_CHECK } from "./disabled-checks.ts";

/** Rules 1 to 4: what makes a value chosen. */
export const AGREEMENT: readonly Plant[] = [
  {
    name: "accepting-promises-nothing",
    rule: "1",
    mistake: "An acceptor that accepts at a ballot returns to its earlier promise.",
    patches: [
      {
        file: "paxos/follower-role.ts",
        replace: 'assert(ballotsEqual(ballot, acceptor.promised), "it is promised");',
        by: "",
      },
      {
        file: "paxos/acceptor.ts",
        replace: `    const { ballot, firstSlot, values } = message;
    if (!this.promise(ballot)) return this.reject(from, ballot);`,
        by: `    const { ballot, firstSlot, values } = message;
    const before = this.#promised;
    if (compareBallots(ballot, before) < 0) return this.reject(from, ballot);
    this.#promised = ballot;
    if (compareBallots(ballot, before) > 0) this.#restartRange((this.#context.log.last + 1) as Slot);`,
      },
      {
        file: "paxos/acceptor.ts",
        replace: "    this.#ackTo = from;\n  }",
        by: "    this.#ackTo = from;\n    this.flushAck();\n    this.#promised = before;\n  }",
      },
    ],
  },
  {
    name: "old-promise-counts",
    rule: "2",
    mistake: "A candidate counts promises for any ballot.",
    patches: [
      {
        file: "paxos/phase-one.ts",
        replace: "    if (!ballotsEqual(message.ballot, this.ballot)) return;\n    // An answer",
        by: "    // An answer",
      },
      NO_PROMISE_CHECK,
    ],
  },
  {
    name: "promise-counts-twice",
    rule: "2",
    mistake: "A candidate counts every promise message, even two from the same member.",
    patches: [
      {
        file: "paxos/phase-one.ts",
        replace: "    this.#promisedBy.add(from);",
        by: "    this.#promisedBy.add((this.#promisedBy.has(from) ? this.#context.configuration.voters.find(({ id }) => !this.#promisedBy.has(id))?.id : from) as never);",
      },
      NO_PROMISE_CHECK,
    ],
  },
  {
    name: "only-the-first-slot-is-reported",
    rule: "3",
    mistake: "An acceptor reports only the first of the requested slots.",
    patches: [
      {
        file: "paxos/acceptor.ts",
        replace: "    const lastSlot = entries.at(-1)?.slot ?? log.last;\n",
        by: "    entries = entries.slice(0, 1);\n    const lastSlot = log.last;\n",
      },
    ],
  },
  {
    name: "own-value-wins",
    rule: "3",
    mistake: "A new leader prefers the value that it accepted itself to one accepted at a higher ballot.",
    patches: [
      {
        file: "paxos/phase-one.ts",
        replace: "    if (own === undefined || compareBallots(reported.ballot, own.ballot) > 0) return reported.value;",
        by: "    if (own === undefined) return reported.value;",
      },
    ],
  },
  {
    name: "first-report-wins",
    rule: "3",
    mistake:
      "If several members report a slot, the candidate takes the first report instead of the one with the highest ballot.",
    patches: [
      {
        file: "paxos/phase-one.ts",
        replace: "    if (known === undefined || compareBallots(entry.ballot, known.ballot) > 0) this",
        by: "    if (known === undefined) this",
      },
    ],
  },
  {
    name: "reads-before-the-barrier",
    rule: "3",
    mistake: "A new leader answers reads before its barrier is chosen.",
    patches: [
      {
        file: "paxos/read-index.ts",
        replace: "this.#waiting.length === 0 || !this.#leader.servesReads) return Infinity;",
        by: "this.#waiting.length === 0) return Infinity;",
      },
    ],
  },
  {
    name: "serves-after-its-first-chosen-slot",
    rule: "3",
    mistake: "A new leader serves as soon as one slot is chosen in its ballot, although it may have adopted more.",
    patches: [
      {
        file: "paxos/leader.ts",
        replace: "if (!this.#ready && this.#barrierSlot !== null && chosenThrough >= this.#barrierSlot) this.",
        by: "if (!this.#ready && this.#barrierSlot !== null && chosenThrough >= this.phaseTwo.firstSlot) this.",
      },
      {
        file: "paxos/leader.ts",
        replace: "this.#readsWaitFor !== null && this.#context.log.chosenThrough >= this.#readsWaitFor;",
        by: "this.#readsWaitFor !== null && this.#context.log.chosenThrough >= this.phaseTwo.firstSlot;",
      },
    ],
  },
  {
    name: "only-the-own-log-is-adopted",
    rule: "3",
    mistake: "A new leader adopts nothing above its own log, although another acceptor may hold a chosen slot there.",
    patches: [
      {
        file: "paxos/phase-one.ts",
        replace: "    for (const slot of this.#reported.keys()) last = Math.max(last, slot);\n",
        by: "",
      },
    ],
  },
  {
    name: "chosen-at-any-ballot",
    rule: "3a",
    mistake: 'A member that hears "chosen ≤ c" treats everything that it holds up to there as chosen.',
    patches: [
      {
        file: "paxos/acceptor.ts",
        replace:
          "    const through = Math.min(this.#through, this.#announcedThrough) as Slot;\n    return through < this.#from ? null : { from: this.#from, through };",
        by: `    const { log } = this.#context;
    let through = log.chosenThrough;
    while (through < chosenThrough && log.get(through + 1) !== undefined) through = (through + 1) as Slot;
    return { from: (log.chosenThrough + 1) as Slot, through };`,
      },
    ],
  },
  {
    name: "acks-reach-back",
    rule: "3a",
    mistake:
      'An acknowledgement "≤ n" also covers slots below a lost accept, which were accepted at another ballot or never.',
    patches: [
      {
        file: "paxos/acceptor.ts",
        replace: "      if (start > latestStart) {",
        by: "      if (start > latestStart + 1_000_000) {",
      },
      { file: "paxos/phase-two.ts", replace: "vote.from <= slot ?", by: "vote.through >= slot ?" },
    ],
  },
  {
    name: "any-ack-counts",
    rule: "3a",
    mistake: "A leader counts acknowledgements for any ballot.",
    patches: [
      {
        file: "paxos/leader.ts",
        replace: "const progress = this.followers.get(from);",
        by: "const progress = this.followers.get(from); const through = Math.min(message.through, this.phaseTwo.nextSlot - 1) as Slot; message = { ...message, ballot: this.ballot, from: Math.min(message.from, through + 1) as Slot, through };",
      },
    ],
  },
  {
    name: "promise-without-its-snapshot",
    rule: "4",
    mistake:
      "A candidate counts the promise of a member that has cut its log, without installing that member's snapshot.",
    patches: [
      {
        file: "paxos/phase-one.ts",
        replace: "    this.#waitingForSnapshot.add(from);\n",
        by: "    this.#promisedBy.add(from);\n    this.#waitingForSnapshot.add(from);\n",
      },
      NO_PROMISE_CHECK,
    ],
  },
  {
    name: "below-the-snapshot-is-acknowledged",
    rule: "4",
    mistake:
      'A lagging candidate counts a promise without the snapshot, and treats "covered by my snapshot" as an acknowledgement.',
    patches: [
      {
        file: "paxos/phase-one.ts",
        replace: "    this.#waitingForSnapshot.add(from);\n",
        by: "    this.#promisedBy.add(from);\n    this.#waitingForSnapshot.add(from);\n",
      },
      {
        file: "paxos/replication.ts",
        replace:
          "|| through > this.#context.log.chosenThrough) return; progress.acknowledge({ from: (through + 1) as Slot, through }, this.#context.nowMs);",
        by: ") return; through = Math.min(through, this.#phaseTwo.nextSlot - 1) as Slot; const from = Math.min(this.#context.log.chosenThrough, through) + 1; (this.#leader as any).handleAccepted(peer, { ballot: this.#phaseTwo.ballot, from, through });",
      },
      NO_PROMISE_CHECK,
    ],
  },
  {
    name: "nothing-below-the-cut",
    rule: "4",
    mistake: "An acceptor that is asked about slots it has cut reports that nothing was accepted there.",
    patches: [
      {
        file: "paxos/acceptor.ts",
        replace: "    if (fromSlot <= log.truncatedThrough) {\n      return outbox.sendWhenDurable",
        by: "    if (fromSlot < 0) {\n      return outbox.sendWhenDurable",
      },
    ],
  },
];
