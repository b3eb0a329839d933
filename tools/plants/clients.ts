import type { Plant } from "./plant.ts";

/** Rules 22 and 26: answers to clients, and size limits. */
export const CLIENTS: readonly Plant[] = [
  {
    name: "forward-is-repeated",
    rule: "22",
    mistake: "A forwarded write without a retry token is sent again, although it may have arrived.",
    patches: [
      {
        file: "engine/member/writes/write-router.ts",
        replace: "    if (this.#context.commands.isSafeToRetry(write.command)) this.#admission.requeue(write);",
        by: "    if (write.command.length > 0 || this.#context.commands.isSafeToRetry(write.command)) this.#admission.requeue(write);",
      },
    ],
  },
  {
    name: "unknown-is-reported-as-failed",
    rule: "22",
    mistake: "A write with an unknown outcome is reported as not executed.",
    patches: [
      {
        file: "engine/member/writes/write-router.ts",
        replace: '      else this.#admission.answer(write, new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN"));',
        by: '      else this.#admission.answer(write, new SynodError("SYNOD_ERR_NO_LEADER"));',
      },
      {
        file: "engine/member/writes/write-admission.ts",
        replace: "    const isUncertain = outcome instanceof SynodError && write.maybeExecuted;",
        by: "    const isUncertain = outcome === null && write.maybeExecuted;",
      },
    ],
  },
  {
    name: "idempotency-key-is-forgotten",
    rule: "22",
    mistake: "Only refused writes are remembered for their idempotency key.",
    patches: [
      {
        file: "store/store-state.ts",
        replace: "if (retry === RETRY_KEY &&",
        by: 'if (retry === RETRY_KEY && result.type === "refused" &&',
      },
    ],
  },
  {
    name: "unconfirmed-read-is-dropped",
    rule: "11",
    mistake: "A read that no leader confirms is neither retried nor answered.",
    patches: [
      {
        file: "engine/member/reads/read-router.ts",
        replace: "      this.#waiting = [...reads, ...this.#waiting];\n      return;",
        by: "      this.#held -= reads.length;\n      return;",
      },
    ],
  },
  {
    name: "restored-sessions-lose-their-order",
    rule: "20",
    mistake: "Sessions from a snapshot expire in the order of their ids instead of their last use.",
    test: "store/deduplication/exactly-once.test.ts",
    patches: [
      {
        file: "engine/state/deduplication/session-table.ts",
        replace: "[...this.#byId.values()].toSorted((left, right) => left.lastUse - right.lastUse)",
        by: "[...this.#byId.values()]",
      },
    ],
  },
  {
    name: "key-with-another-body-executes",
    rule: "22",
    mistake: "Writes are identified by idempotency key and body, so the same key with another body executes.",
    patches: [
      {
        file: "store/store-state.ts",
        replace: "if (recorded !== null) return answerRepetition(STORE_RESULTS, recorded, this.#body);",
        by: "if (recorded?.low === this.#body.low) return answerRepetition(STORE_RESULTS, recorded, this.#body);",
      },
    ],
  },
  {
    name: "session-keeps-its-newest-result",
    rule: "22",
    mistake: "A session remembers only the result of its highest sequence number, although lower ones may be retried.",
    patches: [
      {
        file: "engine/state/deduplication/session.ts",
        replace: "return this.#results.get(sequence);",
        by: "return Math.max(...this.#results.keys()) === sequence ? this.#results.get(sequence) : undefined;",
      },
    ],
  },
  {
    name: "session-that-ended-executes",
    rule: "22",
    mistake: "A write under an expired session executes.",
    patches: [
      {
        file: "engine/state/deduplication/session-table.ts",
        replace: '    if (session === null) return rules.refusal("SYNOD_ERR_SESSION_EXPIRED");',
        by: "    this.#session = session; if (session === null) return null;",
      },
      {
        file: "engine/state/deduplication/session-table.ts",
        replace: 'const session = this.#session; assert(session !== null, "a write");',
        by: "const session = this.#session; if (session === null) return;",
      },
    ],
  },
  {
    name: "log-time-by-wall-clock",
    rule: "22",
    mistake: "Log time is the leader's own clock, so a change of leader can end the window of idempotency keys.",
    patches: [
      {
        file: "engine/member/time/log-clock.ts",
        replace: "return Math.floor(timeMs);",
        by: "return Math.floor(Math.max(nowMs, 0));",
      },
    ],
  },
  {
    name: "superseded-is-reported-as-chosen",
    rule: "22",
    mistake: "A proposal is acknowledged when any value is chosen in its slot.",
    patches: [
      {
        file: "paxos/proposals.ts",
        replace: "    if (bytesEqual(pending.value, value)) return pending.proposalId;",
        by: "    if (value[0] === pending.value[0] || bytesEqual(pending.value, value)) return pending.proposalId;",
      },
      {
        file: "engine/member/writes/write-router.ts",
        replace: '    assert(results.length === batch.writes.length + batch.prefix, "each command has one result");\n',
        by: "    if (results.length !== batch.writes.length + batch.prefix) return;\n",
      },
    ],
  },
  {
    name: "forwards-numbered-from-one",
    rule: "22",
    mistake:
      "Each boot numbers its forwarded writes from 1, so the answer to one from an earlier boot matches a later one.",
    patches: [
      {
        file: "engine/member/writes/write-router.ts",
        replace: "this.#nextId = context.parts.nonceSeed;",
        by: "this.#nextId = 1;",
      },
    ],
  },
  {
    name: "promise-in-one-message",
    rule: "26",
    mistake: "A promise reports all slots in one message, however large.",
    patches: [
      {
        file: "paxos/acceptor.ts",
        replace: "    const held = log.slice(fromSlot, log.last, limits.maxMessageBytes);",
        by: "    const held = log.slice(fromSlot, log.last, limits.maxMessageBytes * 1_000_000);",
      },
    ],
  },
  {
    name: "unchosen-without-a-bound",
    rule: "26",
    mistake: "A leader accepts any amount of unchosen proposals.",
    patches: [
      {
        file: "paxos/backlog.ts",
        replace: "    return pending === 0 ? Infinity : Math.max(0, this.#context.limits.maxUnchosenBytes - pending);",
        by: "    return pending === 0 ? Infinity : Math.max(Infinity, this.#context.limits.maxUnchosenBytes - pending);",
      },
    ],
  },
];
