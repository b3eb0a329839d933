import { contendersIn, joinTransaction } from "../../../api/lock-queue.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { type Command, encodeCommand, NO_RETRY } from "../../../store/commands.ts";
import { keyFromText } from "../../../store/key.ts";
import { queueRange } from "../../../store/locks/lock-keys.ts";
import { queueName } from "../../../store/locks/semaphore-limit.ts";
import { answerOf, turnRequest } from "../../../store/locks/turn.ts";
import type { RangeResult } from "../../../store/records.ts";
import type { Result } from "../../../store/results.ts";
import type { StoreState } from "../../../store/store-state.ts";
import type { ChangeBatch } from "../../../store/watch-types.ts";
import { Violation } from "../../scenario/violation.ts";
import type { Place, Turn } from "./journal.ts";
import type { WatcherDeps } from "./watcher.ts";

const MEAN_PAUSE_MS = 50;
/** Most leases outlast the run, so a waiter that misses its turn blocks the queue for good. */
const TTLS_MS = [300, 3_600_000, 3_600_000];

/** Starts a client that takes a lock or a semaphore again and again. It often reuses its last key with a new token. */
export function startContender(deps: WatcherDeps, lease: bigint, round = 0): void {
  const { random, journal, after } = deps;
  if (deps.stopped()) return;
  const limit = lease % 2n === 0n ? 1 : 2;
  const name = queueName(`queue${limit}`, limit);
  const [key, id] = [keyFromText(`${name}/${lease.toString(16)}`), `${lease} ${round}`];
  const put = { key, value: keyFromText(id), lease, ttlMs: random.pick(TTLS_MS) };
  const transaction = joinTransaction({ name: `queue${limit}`, limit }, put);
  journal.openTurns += 1;
  write(deps, { type: "transaction", transaction, retry: { kind: "key", key: `join ${id}` } }, (joined) => {
    if (joined.type !== "transaction") return deps.fail(new Violation(`a contender's join gave ${joined.type}`));
    const place = { name, limit, key, token: joined.revision };
    const leave = (): void =>
      write(deps, { type: "revokeLease", id: lease, retry: { kind: "key", key: `leave ${id}` } }, ({ type }) => {
        journal.openTurns -= 1;
        startContender(deps, type === "leaseRevoked" ? lease : lease + 2n, round + 1);
      });
    if (random.chance(0.05))
      deps.send(encodeCommand({ type: "compact", revision: place.token, retry: NO_RETRY }), () => {});
    // A second request for the same place can arrive after its key is gone. Some contenders give up before their turn.
    after(random.exponential(4 * MEAN_PAUSE_MS), () => deps.stopped() || wait(deps, place, () => {}));
    if (random.chance(0.1)) after(random.exponential(MEAN_PAUSE_MS), leave);
    else wait(deps, place, () => after(random.exponential(MEAN_PAUSE_MS), leave));
  });
}

/** Repeats a write until it has a result. */
function write(deps: WatcherDeps, command: Command, done: (result: Result) => void): void {
  deps.send(encodeCommand(command), (outcome) => {
    if (outcome !== null && !(outcome instanceof SynodError)) return done(outcome);
    deps.after(deps.random.exponential(MEAN_PAUSE_MS), () => write(deps, command, done));
  });
}

/** Asks one member after another, until one grants the turn or says that the key is gone. */
function wait(deps: WatcherDeps, place: Place, done: () => void): void {
  const again = (): void => deps.after(deps.random.exponential(MEAN_PAUSE_MS), () => wait(deps, place, done));
  let isOver = false;
  const end = (next: () => void): void => {
    if (!isOver) next();
    isOver = true;
  };
  const take = (batch: ChangeBatch): true => {
    deps.journal.turns.push({ ...place, answer: answerOf(batch), revision: batch.next.revision - 1 });
    end(done);
    return true;
  };
  const lost = (): void => end(again);
  deps.watch(turnRequest(place.key, place.token), { take, ended: lost }, () => {}, lost);
}

/** Compares a member's answer with the queue at the revision that the member had (rule 23, fencing tokens). */
export function expectRightTurn(state: StoreState, { name, limit, token, answer, revision }: Turn): void {
  const { items } = state.answer({ type: "range", ...queueRange(name), revision, limit: 0 }) as RangeResult;
  const index = contendersIn(items, name).findIndex(({ createRevision }) => createRevision === token);
  const isRight = answer === "gone" ? index < 0 && token <= revision : index >= 0 && index < limit;
  if (!isRight)
    throw new Violation(`token ${token} got "${answer}" at revision ${revision}, at index ${index} of ${name}`);
}
