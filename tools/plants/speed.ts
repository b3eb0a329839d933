import type { Plant } from "./plant.ts";

/** Bugs that only slow links or disks show. */
export const SPEED: readonly Plant[] = [
  {
    name: "campaign-ignores-slow-disks",
    rule: "7",
    mistake: "A candidate waits one election timeout for its promises, however long a sync takes.",
    patches: [
      {
        file: "paxos/pacemaker.ts",
        replace: "(hasOwnPromise ? this.#parts.election.campaignMs : this.#context.timeouts.diskStallMs)",
        by: "(hasOwnPromise ? 1 : 1) * this.#context.timings.electionTimeoutMs",
      },
    ],
  },
  {
    name: "late-read-index-is-dropped",
    rule: "11",
    mistake: "A follower takes only the reply to its newest request for a read index.",
    patches: [
      {
        file: "paxos/forwarded-reads.ts",
        replace: "const answered = this.#asked.splice(0,",
        by: "if (nonce !== this.#asked.at(-1)?.nonce) return;\n    const answered = this.#asked.splice(0,",
      },
      {
        file: "paxos/forwarded-reads.ts",
        replace: "timeouts.contactMs(leader) / 2 + timeouts.roundTripMs()",
        by: "Math.min(200, timeouts.contactMs(leader))",
      },
    ],
  },
  {
    name: "timeout-resends-entries",
    rule: "26",
    mistake: "A leader sends entries again when their acknowledgement is late, although the link has lost nothing.",
    patches: [
      {
        file: "paxos/replication.ts",
        replace: "progress.probed(nowMs);",
        by: "progress.probed(nowMs);\n    progress.rewind(this.#resendFrom((through + 1) as Slot));",
      },
      {
        file: "paxos/replication.ts",
        replace: "(this.#context.timeouts.contactMs(peer) / 2) * 2 ** Math.min(probes, MAX_PROBE_DOUBLINGS.value)",
        by: "(peer === this.#context.self ? 0 : 200) * 2 ** Math.min(probes, MAX_PROBE_DOUBLINGS.value)",
      },
    ],
  },
  {
    name: "one-part-per-round-trip",
    rule: "26",
    mistake: "A member that catches up gets the next entries, or the next part of a snapshot, only when it asks again.",
    patches: [
      {
        file: "paxos/catch-up-server.ts",
        replace: "stream.window.bytes < limits.maxInflightBytes",
        by: "stream.window.isEmpty",
      },
      {
        file: "paxos/catch-up-server.ts",
        replace: "Math.ceil(limits.maxInflightBytes / 2)",
        by: "limits.maxMessageBytes",
      },
      {
        file: "engine/member/snapshots/snapshot-fetch.ts",
        replace: "this.#written + windowBytes",
        by: "this.#written + Math.min(partBytes, windowBytes)",
      },
    ],
  },
  {
    name: "writes-wait-for-a-lagging-member",
    rule: "26",
    mistake: "A leader takes no writes while it has to keep its log for a member that catches up.",
    patches: [
      {
        file: "engine/member/writes/write-admission.ts",
        replace: "core.waitsForCatchUp",
        by: "core.waitsForCatchUp || core.laggingThrough !== null",
      },
    ],
  },
];
