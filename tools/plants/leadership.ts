import { LED_COMMAND } from "./led-patches.ts";
import type { Patch, Plant } from "./plant.ts";

const STAYS_WITHOUT_QUORUM: Patch = {
  file: "paxos/pacemaker.ts",
  replace: '    if (!leader.followers.inContactWithQuorum()) return proposer.stepDown("quorumLost", "later");\n',
  by: "",
};

const NO_CHOSEN_STALL: Patch = {
  file: "paxos/chosen-stall.ts",
  replace: "return waitedMs >= timings",
  by: "return waitedMs < 0 && waitedMs >= timings",
};

/** Rules 7 to 12: who leads, and what a leader may answer. */
export const LEADERSHIP: readonly Plant[] = [
  {
    name: "pre-vote-is-always-granted",
    rule: "7",
    mistake: "A member grants every pre-vote, even while it is in contact with a leader.",
    patches: [
      {
        file: "paxos/election.ts",
        replace: "    if (rival) return false;\n",
        by: "    if (candidate !== null) return true;\n    if (rival) return false;\n",
      },
    ],
  },
  {
    name: "rejected-leader-does-nothing",
    rule: "7",
    mistake: "A leader ignores that its accept was rejected because of a higher promise.",
    patches: [
      {
        file: "paxos/pacemaker.ts",
        replace:
          "    if (proposer.leader === null || !ballotsEqual(ballot, proposer.leader.ballot)) return;\n    // The higher",
        by: "    if (ballot.round >= 0) return;\n    if (proposer.leader === null || !ballotsEqual(ballot, proposer.leader.ballot)) return;\n    // The higher",
      },
    ],
  },
  {
    name: "leader-without-a-quorum-goes-on",
    rule: "8",
    mistake: "A leader without contact to a quorum does not step down.",
    patches: [STAYS_WITHOUT_QUORUM],
  },
  {
    name: "leader-without-a-quorum-goes-on-unnoticed",
    rule: "8",
    mistake:
      "The same, and the others do not react to a leader that gets nothing chosen. Each of these mistakes alone only causes a delay.",
    patches: [STAYS_WITHOUT_QUORUM, NO_CHOSEN_STALL],
  },
  {
    name: "blocked-leader-goes-on",
    rule: "8",
    mistake:
      "Members refuse pre-votes while they are in contact with a leader, even if a hanging disk keeps it from getting anything chosen.",
    patches: [NO_CHOSEN_STALL],
  },
  {
    name: "stalled-voter-answers-pre-votes",
    rule: "8",
    mistake: "A voter whose disk hangs grants pre-votes, although it could not promise.",
    patches: [
      {
        file: "paxos/pacemaker.ts",
        replace: "    if (diskStall.isStalled()) return;\n    const chosenStalled",
        by: "    const chosenStalled",
      },
    ],
  },
  {
    name: "any-closed-link-voids-the-leader",
    rule: "7",
    mistake: "If any link closes, not only the one to the leader, a member grants and requests pre-votes.",
    patches: [
      { file: "paxos/election.ts", replace: "    if (peer !== this.#leader) return;\n", by: "" },
      {
        file: "paxos/core.ts",
        replace: "if (!up) this.#election.linkClosed(peer);",
        by: "if (!up && this.#leader === null) this.#election.linkClosed(peer);",
      },
    ],
  },
  {
    name: "pre-vote-compares-logs",
    rule: "8",
    mistake:
      "A candidate counts only pre-votes of members whose log is not longer than its own (constrained election).",
    patches: [
      {
        file: "paxos/election.ts",
        replace: "!this.#countsAsGranted(message, round)) return false;",
        by: "!this.#countsAsGranted(message, round) || message.chosenThrough > this.#context.log.chosenThrough) return false;",
      },
      {
        file: "paxos/pacemaker.ts",
        replace:
          "        learner.catchUp.noteChosen(from, message.chosenThrough);\n        if (proposer.leader !== null || proposer.phaseOne",
        by: "        if (proposer.leader !== null || proposer.phaseOne",
      },
    ],
  },
  {
    name: "no-pre-vote",
    rule: "8",
    mistake: "A member without a leader opens a ballot at once, without asking whether others have a leader (chained).",
    patches: [
      {
        file: "paxos/pacemaker.ts",
        replace: "    if (election.startPreVote()) proposer.campaign();",
        by: "    election.startPreVote();\n    proposer.campaign();",
      },
    ],
  },
  {
    name: "open-links-count-as-contact",
    rule: "8",
    mistake:
      "A leader counts every member with an open link as reachable, although nothing may come back (one-way links).",
    patches: [
      {
        file: "paxos/followers.ts",
        replace: "(voter) => this.inContactWith(voter)",
        by: "(voter) => this.#peers.get(voter)?.linkUp === true || this.inContactWith(voter)",
      },
    ],
  },
  {
    name: "closed-link-is-an-election",
    rule: "8",
    mistake:
      "A member campaigns as soon as its link to the leader closes, even if others are in contact with the leader (flapping links).",
    patches: [
      {
        file: "paxos/core.ts",
        replace: "    if (!up) this.#election.linkClosed(peer);",
        by: "    const lost = !up && peer === this.#election.leader && this.#proposer.phaseOne === null && !this.#context.fenced && isVoter(this.#context.configuration, this.#context.self);\n    if (!up) this.#election.linkClosed(peer);\n    if (lost && this.#leader === null) this.#proposer.campaign();",
      },
    ],
  },
  {
    name: "stalled-leader-goes-on",
    rule: "9",
    mistake: "A leader does not step down when its disk hangs.",
    patches: [
      {
        file: "paxos/pacemaker.ts",
        replace: '    if (diskStall.isStalled()) return proposer.stepDown("diskStalled", "later");\n',
        by: "",
      },
      { file: "paxos/pacemaker.ts", replace: ">= leader.diskLag.deadlineMs", by: ">= Infinity" },
    ],
  },
  {
    name: "no-probe",
    rule: "9",
    mistake: "A leader with nothing to write does not check whether its disk still responds.",
    patches: [
      {
        file: "paxos/disk-stall.ts",
        replace: "this.#progressAtMs + PROBE_MS",
        by: "Infinity",
      },
    ],
  },
  {
    name: "led-command-is-not-judged",
    rule: "10",
    mistake: "A command that depends on leadership takes effect even after its leader was replaced.",
    patches: [
      ...LED_COMMAND,
      {
        file: "engine/member/apply/applier.ts",
        replace: "isOutdated(command, this.#handle.leaderBallot);",
        by: "false;",
      },
    ],
  },
  {
    name: "led-command-is-judged-by-the-accepting-ballot",
    rule: "10",
    mistake: "A command that depends on leadership is compared with the ballot at which this member accepted its slot.",
    patches: [
      ...LED_COMMAND,
      {
        file: "paxos/learner.ts",
        replace: "      outbox.apply({ slot, value: entry.value,",
        by: "      outbox.apply({ ...{ acceptedAt: entry.ballot }, slot, value: entry.value,",
      },
      {
        file: "engine/member/apply/applier.ts",
        replace: "isOutdated(command, this.#handle.leaderBallot);",
        by: "isOutdated(command, (this.#queue[this.#done] as never as { acceptedAt?: Ballot }).acceptedAt ?? this.#handle.leaderBallot);",
      },
      {
        file: "engine/member/apply/applier.ts",
        replace: "      if (!outdated) tookEffect(command, this.#handle.leaderBallot);\n",
        by: "",
      },
    ],
  },
  {
    name: "snapshot-forgets-the-leader-ballot",
    rule: "10",
    mistake: "After loading a snapshot, a member executes commands of leaders that were replaced before it.",
    patches: [
      ...LED_COMMAND,
      {
        file: "engine/member/apply/applier.ts",
        replace: "    this.#handle = start.snapshot ?? {",
        by: "    this.#handle = start.snapshot !== null ? { ...start.snapshot, leaderBallot: ZERO_BALLOT } : {",
      },
      {
        file: "engine/member/apply/applier.ts",
        replace:
          "    this.#handle = { slot, configuration, configurationSlot, leaderBallot, leaderChanges, epochs, cluster };",
        by: "    this.#handle = { slot, configuration, configurationSlot, leaderBallot: { ...leaderBallot, round: 0 }, leaderChanges, epochs, cluster };",
      },
    ],
  },
  {
    name: "read-without-a-round",
    rule: "11",
    mistake: "A leader answers reads without asking a quorum whether it still leads.",
    patches: [
      {
        file: "paxos/read-index.ts",
        replace: "progress.answeredNonce >= nonce",
        by: "progress.answeredNonce >= Math.min(nonce, 0)",
      },
    ],
  },
  {
    name: "read-round-of-before",
    rule: "11",
    mistake: "Heartbeat replies from a round that started before the read confirm the read.",
    patches: [
      {
        file: "paxos/read-index.ts",
        replace: "this.#rounds.push({ nonce,",
        by: "this.#rounds.push({ nonce: nonce - 1,",
      },
    ],
  },
  {
    name: "read-joins-the-last-open-round",
    rule: "11",
    mistake: "When no further round may open, a new read joins the last one, which began before the read arrived.",
    test: "paxos/leader.test.ts",
    patches: [
      {
        file: "paxos/read-index.ts",
        replace: "this.#waiting.push(waiting);",
        by: "(this.#rounds[MAX_OPEN_ROUNDS.value - 1]?.reads ?? this.#waiting).push(waiting);",
      },
    ],
  },
  {
    name: "read-of-a-later-boot-is-answered",
    rule: "11",
    mistake: "Each boot numbers its read index requests from 1, and an answer to an older request counts.",
    patches: [
      {
        file: "paxos/forwarded-reads.ts",
        replace: "this.#asked.findIndex((request) => request.nonce === nonce) + 1",
        by: "nonce < 0 ? 0 : this.#asked.length",
      },
    ],
  },
  {
    name: "read-before-its-slot-is-applied",
    rule: "11",
    mistake: "A confirmed read is answered before this member has applied the slots chosen by then.",
    patches: [
      {
        file: "engine/member/reads/read-router.ts",
        replace: ".slot <= applied) done += 1;",
        by: ".slot <= applied + 1_000_000) done += 1;",
      },
    ],
  },
  {
    name: "transfer-does-not-wait",
    rule: "12",
    mistake: "Leadership is handed to a member that does not have all proposals yet.",
    patches: [
      {
        file: "paxos/leadership-transfer.ts",
        replace: "if (followers.get(target)?.through !== leader.phaseTwo.nextSlot - 1) return false;",
        by: "",
      },
    ],
  },
  {
    name: "failed-transfer-blocks-proposals",
    rule: "12",
    mistake: "Proposals that waited for a transfer keep waiting after it has failed.",
    patches: [{ file: "paxos/leadership-transfer.ts", replace: "      leader.paused = false;\n", by: "" }],
  },
  {
    name: "successor-leads-before-its-sync",
    rule: "12",
    mistake: "After a leader has resigned, its successor leads with the others' promises before its ballot is durable.",
    patches: [{ file: "paxos/phase-one.ts", replace: "if (!this.hasOwnPromise) return false;", by: "" }],
  },
];
