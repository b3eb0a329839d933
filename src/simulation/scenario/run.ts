import { type Condition, readCondition } from "./conditions.ts";
import { ballotName, memberInfo } from "./names.ts";
import type { Stage } from "./stage.ts";
import type { Words } from "./words.ts";

/** A network that is still busy after this many deliveries will never be quiet. */
const MAX_DELIVERIES = 100_000;
/** Default time limit of `run until` and `write`, in election timeouts. */
const DEFAULT_ELECTION_TIMEOUTS = 10;

/** `run`: delivers until nothing is left. `run 400`: lets 400 ms pass. `run until CONDITION [within MS]`. */
export function run(stage: Stage, words: Words): void {
  if (!words.more) return deliverAll(stage);
  if (words.skip("until")) return runUntil(stage, words);
  const durationMs = words.number("a time in milliseconds");
  words.end();
  const endMs = stage.cluster.nowMs + durationMs;
  while (stage.cluster.nowMs < endMs) passTime(stage);
  stage.trace.at(null);
}

/** Delivers all messages that are not held back, oldest first, including the replies. */
export function deliverAll({ cluster }: Stage): void {
  for (let deliveries = 0; deliveries < MAX_DELIVERIES; deliveries++) {
    const envelope = cluster.network.next();
    if (envelope === undefined) return;
    cluster.deliver(envelope);
  }
  throw new RangeError(`the network is still busy after ${MAX_DELIVERIES} deliveries`);
}

/**
 * `elect 1`: a quick election, for scenarios that are not about elections. Member 1 campaigns, and time passes until
 * all members have applied the barrier. The trace shows one line.
 */
export function elect(stage: Stage, words: Words): void {
  const member = words.member();
  words.end();
  const { cluster, trace } = stage;
  const { detail } = trace;
  trace.detail = "nothing";
  cluster.input(member, { type: "campaign" });
  const endMs = cluster.nowMs + 100;
  for (deliverAll(stage); cluster.nowMs < endMs;) passTime(stage);
  trace.detail = detail;
  trace.at(null);
  const { ready, ballot, chosenThrough } = cluster.member(member).status();
  if (!ready) throw words.error(`member ${member} was not elected`);
  trace.line(`${member} leads at ${ballotName(ballot)}; chosen ≤ ${chosenThrough}`);
}

/**
 * `enrol 4 via 1`: a quick way to add a learner, for scenarios that are not about joining. Member 1 adds member 4,
 * which joins and catches up. The trace shows one line.
 */
export function enrol(stage: Stage, words: Words): void {
  const member = words.member();
  if (!words.skip("via")) throw words.error("via is missing");
  const leader = words.member();
  words.end();
  const { cluster, trace } = stage;
  const { detail } = trace;
  trace.detail = "nothing";
  const id = cluster.change(leader, { type: "addLearner", member: memberInfo(member) });
  const endMs = cluster.nowMs + cluster.electionTimeoutMs;
  while (cluster.changes.views.get(id)?.outcome === "open" && cluster.nowMs < endMs) passTime(stage);
  const outcome = cluster.changes.views.get(id)?.outcome;
  if (outcome !== "done") throw words.error(`c${id} is ${outcome}`);
  cluster.join(member);
  while (cluster.member(member).replica.slot < cluster.checker.decidedThrough && cluster.nowMs < endMs) passTime(stage);
  trace.detail = detail;
  trace.at(null);
  trace.line(`${member} is a learner, added by c${id}; applied ≤ ${cluster.member(member).replica.slot}`);
}

/** One tick of all clocks, and the deliveries that follow. */
function passTime(stage: Stage): void {
  stage.trace.at(stage.cluster.nowMs + stage.cluster.tickMs);
  stage.cluster.tickAll();
  for (const { a, b, everyMs } of stage.flapping) {
    if (stage.cluster.nowMs % everyMs === 0) stage.cluster.link(a, b, stage.cluster.network.isDown(a, b));
  }
  deliverAll(stage);
}

function runUntil(stage: Stage, words: Words): void {
  const condition = readCondition(words);
  const withinMs = readTimeLimit(stage, words);
  waitFor(stage, condition, withinMs, words);
}

function readTimeLimit(stage: Stage, words: Words): number {
  const withinMs = words.skip("within")
    ? words.number("a time in milliseconds")
    : stage.cluster.electionTimeoutMs * DEFAULT_ELECTION_TIMEOUTS;
  words.end();
  return withinMs;
}

/** Lets time pass until the condition holds. Fails after `withinMs`. */
function waitFor(stage: Stage, condition: Condition, withinMs: number, words: Words): void {
  const { cluster, trace } = stage;
  const startMs = cluster.nowMs;
  for (;;) {
    const instead = condition(stage);
    if (instead === null) break;
    if (cluster.nowMs - startMs >= withinMs) throw words.error(`not met within ${withinMs} ms: ${instead}`);
    passTime(stage);
  }
  trace.at(null);
  if (cluster.nowMs > startMs && trace.detail !== "nothing") trace.line(`after ${cluster.nowMs - startMs} ms`);
}

/**
 * `write x=1 [within MS]`: a client that keeps proposing until one attempt is acknowledged. It asks the serving member
 * with the highest ballot, and tries again if the attempt failed or another leader appeared. The second attempt is
 * named `x=1.2`, the third `x=1.3`. So the trace shows when several were executed, which can happen without a session.
 */
export function write(stage: Stage, words: Words): void {
  const text = words.word("a command");
  const withinMs = readTimeLimit(stage, words);
  let attempts = 0;
  let attempt: { readonly id: number; readonly ballot: string } | null = null;
  waitFor(
    stage,
    () => {
      const { proposals } = stage.cluster.clients;
      if (attempt !== null && proposals.get(attempt.id)?.outcome === "acknowledged") return null;
      const target = newestLeader(stage);
      if (target === null) return "no leader is ready";
      const open =
        attempt !== null && proposals.get(attempt.id)?.outcome === "open" && attempt.ballot === target.ballot;
      if (!open) {
        attempts += 1;
        attempt = {
          id: stage.cluster.propose(target.member, [attempts === 1 ? text : `${text}.${attempts}`]),
          ballot: target.ballot,
        };
      }
      return `leader ${target.member} has not acknowledged it`;
    },
    withinMs,
    words,
  );
}

function newestLeader({ cluster }: Stage): { member: number; ballot: string } | null {
  let newest: { member: number; ballot: string; round: number } | null = null;
  for (const member of cluster.running) {
    const {
      ready,
      ballot: { round, memberId },
    } = member.status();
    if (ready && (newest === null || round > newest.round))
      newest = { member: member.number, ballot: `${round}.${memberId}`, round };
  }
  return newest;
}
