import type { Plant } from "./plant.ts";
import { NO_CONFIGURATION_CHECK, NO_PROMISE_CHECK } from "./disabled-checks.ts";

/** Rules 13 and 16 to 19: who the members are, and how many must agree. */
export const MEMBERSHIP: readonly Plant[] = [
  {
    name: "lost-disk-votes-again",
    rule: "13",
    mistake: "A member that lost its disk returns with its old member id.",
    patches: [
      {
        file: "simulation/simulator/computer.ts",
        replace: "  return disk === 0 ? memberIdOf(computer)",
        by: "  return disk >= 0 ? memberIdOf(computer)",
      },
    ],
  },
  {
    name: "bootstrapped-by-name",
    rule: "13",
    mistake: "A member with an empty disk accepts a bootstrap record that contains its name, whatever the member id.",
    patches: [
      {
        file: "engine/member/admin/bootstrap-check.ts",
        replace: "allMembers(bootstrap.configuration).some(",
        by: "allMembers(bootstrap.configuration).map(({ name, id }) => ({ id: name === identity.name ? identity.id : id })).some(",
      },
    ],
  },
  {
    name: "copied-volume-is-admitted",
    rule: "13",
    mistake: "A peer may connect with fewer durable records than it had before.",
    patches: [
      {
        file: "engine/member/forks/copied-directory-check.ts",
        replace: "member === running.member);",
        by: "member === running.member).slice(0, 0);",
      },
    ],
  },
  {
    name: "entered-without-its-quorum",
    rule: "16",
    mistake:
      "A leader continues above a configuration entry as soon as that is chosen, without promises of the new voters (trace a).",
    patches: [
      {
        file: "paxos/reconfiguration.ts",
        replace: "this.#context.log.chosenThrough < stage.slot || !stage.phaseOne.hasQuorum()) return null;",
        by: "this.#context.log.chosenThrough < stage.slot) return null;",
      },
      {
        file: "paxos/phase-one.ts",
        replace: '    assert(this.hasQuorum(), "only a quorum\'s reports are adopted");\n',
        by: "",
      },
      NO_PROMISE_CHECK,
    ],
  },
  {
    name: "entered-before-it-is-chosen",
    rule: "16",
    mistake: "A leader continues above a configuration entry before all slots up to it are chosen (trace b).",
    patches: [
      {
        file: "paxos/reconfiguration.ts",
        replace:
          "if (stage === null || this.excluded || this.overtaken || this.#context.log.chosenThrough < stage.slot || ",
        by: "if (stage === null || this.excluded || this.overtaken || ",
      },
      {
        file: "paxos/leader.ts",
        replace: "this.phaseTwo.continueAt(adopted.firstSlot); this.#proposeAdopted(adopted.values);",
        by: "const proposed = Math.max(0, this.phaseTwo.nextSlot - adopted.firstSlot); if (proposed === 0) this.phaseTwo.continueAt(adopted.firstSlot); this.#proposeAdopted(adopted.values.slice(proposed));",
      },
      NO_CONFIGURATION_CHECK,
    ],
  },
  {
    name: "new-voters-decide-below",
    rule: "16",
    mistake:
      "As soon as a configuration is proposed, its voters decide all slots, including those up to its own (trace b).",
    patches: [
      {
        file: "paxos/leader.ts",
        replace: "if (this.phaseTwo.countVotes()) this.noticeChosen();",
        by: "const { configuration } = this.#context; this.#context.configuration = this.reconfiguration.next ?? configuration; const chose = this.phaseTwo.countVotes(); this.#context.configuration = configuration; if (chose) this.noticeChosen();",
      },

      NO_CONFIGURATION_CHECK,
    ],
  },
  {
    name: "change-before-the-barrier",
    rule: "16",
    mistake: "A new leader starts a change before its barrier is chosen.",
    patches: [
      {
        file: "paxos/reconfiguration.ts",
        replace: '    if (!ready || paused) return "notReady";',
        by: '    if (paused) return "notReady";',
      },
    ],
  },
  {
    name: "chosen-without-its-promise",
    rule: "16",
    mistake:
      "A member that learns that a slot is chosen does not promise the ballot of its informant (found by the model).",
    patches: [
      {
        file: "paxos/follower-role.ts",
        replace:
          "    if (compareBallots(ballot, acceptor.promised) <= 0) return;\n    proposer.yieldTo(ballot);\n    acceptor.promise(ballot);",
        by: "    if (ballot.round >= 0) return;\n    proposer.yieldTo(ballot);\n    acceptor.promise(ballot);",
      },
    ],
  },
  {
    name: "second-change-at-once",
    rule: "16",
    mistake: "A leader starts a change before the previous one is done.",
    patches: [
      { file: "paxos/reconfiguration.ts", replace: '    if (!this.done) return "changePending";\n', by: "" },
      { file: "paxos/leader.ts", replace: 'assert(!this.reconfiguration.pending, "no proposal");', by: "" },
      {
        file: "paxos/reconfiguration.ts",
        replace: '    assert(this.#stage === null, "one configuration is entered before the next is proposed");\n',
        by: "",
      },
    ],
  },
  {
    name: "done-when-chosen",
    rule: "16a",
    mistake: "A change counts as done when its entry is chosen, even if too few of the new voters have it.",
    patches: [
      {
        file: "paxos/reconfiguration.ts",
        replace: "isQuorum(configuration, (voter) => durableThrough(voter) >= configurationSlot);",
        by: "isQuorum(configuration, (voter) => durableThrough(voter) >= 0);",
      },
    ],
  },
  {
    name: "inherited-change-counts-as-done",
    rule: "16a",
    mistake: "A new leader assumes that the change in force is done, even if too few of the new voters have it.",
    patches: [
      {
        file: "paxos/reconfiguration.ts",
        replace: "    this.#ballot = ballot;\n  }",
        by: "    this.#ballot = ballot;\n    this.#doneSlot = learner.configurationSlot;\n  }",
      },
    ],
  },
  {
    name: "learner-counts",
    rule: "17",
    mistake: "Learners count towards a quorum.",
    patches: [
      {
        file: "paxos/configuration.ts",
        replace: "of configuration.voters) if (holds(",
        by: "of allMembers(configuration)) if (holds(",
      },
    ],
  },
  {
    name: "leaver-answers-nothing",
    rule: "18",
    mistake: "A member that knows of its removal no longer answers, not even about slots up to the removal.",
    patches: [
      {
        file: "paxos/core.ts",
        replace: "    if (this.#context.fenced) return;\n    switch (message.type) {",
        by: "    if (this.#context.fenced || !isMember(this.#context.configuration, this.#context.self)) return;\n    switch (message.type) {",
      },
    ],
  },
  {
    name: "removed-member-campaigns",
    rule: "18",
    mistake: "A member that knows of its removal still campaigns.",
    patches: [
      {
        file: "paxos/pacemaker.ts",
        replace: "    if (!isVoter(configuration, self)) {",
        by: "    if (configuration.voters.length === 0) {",
      },
      {
        file: "paxos/pacemaker.ts",
        replace: "        if (isVoter(this.#context.configuration, this.#context.self)) proposer.campaign();",
        by: "        proposer.campaign();",
      },
      {
        file: "paxos/proposer.ts",
        replace: 'if (!isVoter(configuration, self)) return this.loseElection("removed");',
        by: "",
      },
    ],
  },
  {
    name: "unknown-candidate-is-ignored",
    rule: "18",
    mistake: "An acceptor ignores candidates that its own configuration does not contain.",
    patches: [
      {
        file: "paxos/follower-role.ts",
        replace: "    const order = compareBallots(message.ballot, acceptor.promised);\n",
        by: "    if (!isMember(this.#context.configuration, from)) return;\n    const order = compareBallots(message.ballot, acceptor.promised);\n",
      },
    ],
  },
  {
    name: "half-is-a-quorum",
    rule: "19",
    mistake: "Half of an even number of voters is a quorum, so two quorums need not overlap.",
    patches: [
      {
        file: "paxos/configuration.ts",
        replace: "  return Math.floor(count / 2) + 1;",
        by: "  return Math.ceil(count / 2);",
      },
    ],
  },
  {
    name: "quorums-do-not-meet",
    rule: "19",
    mistake: "Phase 2 needs one voter less than phase 1, so their quorums need not overlap.",
    patches: [
      {
        file: "paxos/phase-two.ts",
        replace: "reachedByQuorum(configuration, (voter) => this.#votedThrough(voter, next))",
        by: "configuration.voters.map(({ id }) => this.#votedThrough(id, next)).sort((a, b) => b - a)[Math.max(0, Math.floor(configuration.voters.length / 2) - 1)] as number",
      },
    ],
  },
];
