import type { Plant } from "./plant.ts";

/** Bugs that only slow links or disks show. */
export const SPEED: readonly Plant[] = [
  {
    name: "campaign-ignores-slow-disks",
    rule: "7",
    mistake: "A candidate waits one election timeout for its promises, however long a sync takes.",
    patches: [
      {
        file: "paxos/core.ts",
        replace: "(hasOwnPromise ? this.#election.campaignMs : this.#context.timeouts.diskStallMs)",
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
];
