import { expect, it } from "vitest";
import { ZERO_BALLOT } from "../../../src/paxos/ballot.ts";
import { Outages } from "../../../src/server/metrics/outages.ts";

function after(steps: string, leaderChanges = 5) {
  let nowMs = 0;
  const member = {
    problem: null,
    knowsLatestElection: false,
    applier: { leaderChanges },
    state: { loggedAtMs: 0 },
    core: { ballot: ZERO_BALLOT },
  };
  const outages = new Outages(member, () => nowMs);
  for (const [, step, atMs] of steps.matchAll(/(\w+)@(\d+)/g)) {
    nowMs = Number(atMs);
    member.knowsLatestElection = step === "serve" || step === "elected";
    if (step === "logged") member.state.loggedAtMs = nowMs;
    if (step === "vote" || step === "miss")
      member.core.ballot = { ...ZERO_BALLOT, round: member.core.ballot.round + 1 };
    if (step === "vote") outages.observe({ type: "promiseGiven", ballot: member.core.ballot });
    if (step === "elected") member.applier.leaderChanges += 1;
    outages.applied();
    outages.look();
  }
  return outages.sample();
}

it.each([
  ["starts at the last write after a restart", "logged@1000 vote@26900 elected@27000", [26_000]],
  ["leaves out idle time", "logged@1000 serve@60000 vote@60700 elected@60720", [20]],
  ["includes the time of a frozen process", "serve@1000 vote@9000 elected@9020", [7_020]],
  ["spans failed campaigns", "serve@1000 vote@1000 vote@5000 elected@5020", [4_020]],
  ["is unknown to a member that only catches up", "logged@1000 vote@1500 miss@2000 elected@90000", []],
  ["is forgotten after eight others", "serve@1 vote@1 elected@2 ".repeat(9), Array(8).fill(1)],
])("an outage %s", (_, steps, lengthsMs) => {
  expect(after(steps).flatMap(({ startMs, endMs }) => (endMs === null ? [] : endMs - startMs))).toEqual(lengthsMs);
});

it("the first start is no outage, and a member vouches for coming elections only while it serves", () => {
  const steps = "vote@100 elected@200 serve@900";
  expect(after(steps, 0)).toEqual([2, 3, 4, 5].map((election) => ({ election, startMs: 900, endMs: null })));
  expect(after(`${steps} vote@950`, 0)).toEqual([]);
});
