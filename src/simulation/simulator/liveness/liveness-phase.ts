import { SynodError } from "../../../base/errors/synod-error.ts";
import { allMembers } from "../../../paxos/configuration.ts";
import { memberIdOf } from "../../scenario/names.ts";
import type { SeededRandom } from "../../scenario/seeded-random.ts";
import type { Faults } from "../faults.ts";
import type { Network } from "../network.ts";
import { cutPaths, SHAPES } from "../partitions.ts";
import { BACKLOG_BYTES, type Plan } from "../plan.ts";
import type { SafetyChecker } from "../safety-checker.ts";
import { DishonestHealth, OutOfBounds } from "../violations.ts";
import { Observer, type ObserverParts } from "./observer.ts";
import { put } from "./probes.ts";
import type { MemberAnswer } from "../../../engine/member/peers/member-request-codec.ts";
import type { StoreComputer } from "../store-program.ts";

export interface LivenessParts extends ObserverParts {
  readonly plan: Plan;
  readonly faults: Faults;
  readonly network: Network;
  readonly checker: SafetyChecker;
  readonly random: SeededRandom;
}

const BACKLOG_VALUE_BYTES = 256 * 1024;
const BACKLOG_WRITERS = 8;

/**
 * Ends a run with a liveness phase: one fault that lasts long enough to judge progress and health. The faults before it
 * come and go too quickly for that. The cluster must be healed and idle.
 */
export async function runLivenessPhase(parts: LivenessParts): Promise<void> {
  const { plan, faults, bounds, log } = parts;
  if (plan.livenessFault === "none") return;
  const observer = new Observer(parts);
  await observer.settle(bounds.recoveryMs);
  log(`the liveness phase begins: ${plan.livenessFault}`);
  if (plan.livenessFault === "backlog") await buildBacklog(parts, observer);
  else {
    BEGIN[plan.livenessFault](parts);
    await observer.settle(bounds.recoveryMs);
    await observer.hold();
    await expectRemovalRefused(parts, observer);
  }
  faults.heal();
  await observer.settle(plan.livenessFault === "backlog" ? bounds.catchUpMs : bounds.recoveryMs);
  await observer.hold();
}

const BEGIN = {
  partition({ voters, network, random, log }: LivenessParts): void {
    const numbers = voters.map(({ number }) => number);
    const paths = cutPaths(random.pick(SHAPES), numbers, random.pick(numbers), random);
    log(`cut: ${paths.map((path) => path.join(">")).join(" ")}`);
    network.cut(paths);
  },
  hungDisk({ voters, faults, random }: LivenessParts): void {
    faults.hang(random.pick(voters));
  },
  /** Kills followers or hangs their disks until no quorum is left. One with a hung disk still answers heartbeats. */
  noQuorum({ voters, faults, random, log }: LivenessParts): void {
    const followers = voters.filter(({ member }) => member?.leads !== true);
    followers.slice(0, Math.ceil(voters.length / 2)).forEach((computer, index) => {
      if (index === 0 || random.chance(0.5)) return faults.hang(computer);
      log(`${computer.number} is killed`);
      computer.kill();
    });
  },
};

/**
 * Kills a follower, and writes many large values that it must catch up on. Also checks that the leader sends each value
 * only once to each peer, since no link loses messages in this phase.
 */
async function buildBacklog({ voters, bounds, checker, log }: LivenessParts, observer: Observer): Promise<void> {
  const follower = voters.find(({ member }) => member?.leads === false);
  const leader = voters.find(({ member }) => member?.leads === true);
  if (leader === undefined || follower === undefined) return;
  log(`${follower.number} is killed`);
  follower.kill();
  if (observer.mustServe.length === 0) return;
  const before = checker.acceptBytes;
  await writeBacklog(leader, observer, bounds.backlogMs);
  const copies = (checker.acceptBytes - before) / BACKLOG_BYTES;
  const receivers = allMembers(checker.configuration).length - 2;
  // Each value should go to each running peer once. The 0.5 allows for headers, probes and the stopped follower.
  if (copies > receivers + 0.5)
    throw new OutOfBounds(`the leader sent each value ${copies.toFixed(1)} times to ${receivers} peers`);
  // Expect the other members to keep serving while the stopped follower catches up.
  await observer.settle(bounds.recoveryMs);
  observer.expectServing();
}

/** Writes the large values that the follower misses. Every write must succeed. */
async function writeBacklog(leader: StoreComputer, observer: Observer, withinMs: number): Promise<void> {
  let left = BACKLOG_BYTES / BACKLOG_VALUE_BYTES;
  let open = 0;
  const write = (): void => {
    if (left === 0) return;
    left -= 1;
    open += 1;
    put(leader, BACKLOG_VALUE_BYTES, (outcome) => {
      if (outcome !== "ok") return observer.fail(`a large write at member ${leader.number} failed with ${outcome}`);
      open -= 1;
      write();
    });
  };
  for (let writer = 0; writer < BACKLOG_WRITERS; writer++) write();
  await observer.until(() => open === 0, withinMs, "the large writes did not end");
}

/** The removal of a working voter must be refused if the rest would need a hung disk for their quorum. */
async function expectRemovalRefused({ voters, faults, bounds }: LivenessParts, observer: Observer): Promise<void> {
  const serving = observer.mustServe;
  const hung = voters.filter((computer) => faults.hungMs(computer) !== null);
  const leader = serving.find(({ member }) => member?.leads === true);
  const leaver = serving.find((computer) => computer !== leader);
  const isNeeded = voters.length - hung.length - 1 <= (voters.length - 1) / 2;
  if (hung.length === 0 || !isNeeded || leader === undefined || leaver === undefined) return;
  const answers: MemberAnswer[] = [];
  askToRemove(leader, leaver, (answer) => answers.push(answer));
  await observer.until(() => answers.length > 0, bounds.recoveryMs, "a removal was not answered");
  if (!(answers[0] instanceof SynodError) || answers[0].code !== "SYNOD_ERR_NO_LIVE_QUORUM")
    throw new DishonestHealth(`the removal of member ${leaver.number} was not refused although a disk hangs`);
}

function askToRemove(leader: StoreComputer, leaver: StoreComputer, done: (answer: MemberAnswer) => void): void {
  const change = { type: "remove", memberId: memberIdOf(leaver.number) } as const;
  leader.whenAwake(leader.boot, () =>
    leader.member?.requestMembers({ type: "change", change, plannedFrom: null, force: false }, done),
  );
}
