import { atMost } from "../../base/time/clock.ts";
import type { Member } from "./member.ts";

// A graceful shutdown is `handOver`, `drain` and `Member.stop`, in this order. The links stay up until the end.

/** How often a stopping member checks whether its open requests have finished. */
const DRAIN_POLL_MS = 5;
/** The lowest write rate that a shutdown allows for, when it takes the final snapshot of an application's state. */
const SLOWEST_SNAPSHOT_BYTES_PER_MS = 2_000;

/**
 * A leader hands over to the most up-to-date voter. Resolves when that one serves, the transfer fails, or time is up.
 */
export async function handOver(member: Member): Promise<void> {
  if (!member.leads || !member.transferLeadership(null, { stopping: true })) return;
  const { promise, resolve } = Promise.withResolvers<void>();
  let hasSuccessor = false;
  member.listen({
    turnEnded() {
      if (member.leads && !member.core.isTransferring) resolve();
      if (member.leads || member.core.leader === null || hasSuccessor) return;
      hasSuccessor = true;
      // Wait until the new leader answers a read, which shows that its barrier (its first entry) is chosen. It may need
      // this member's vote for that.
      member.read(() => resolve());
    },
  });
  await atMost(member.clock, member.waitMs("handOver"), promise);
}

/** Resolves when every read and write has been answered, or after a few commits. */
export async function drain(member: Member): Promise<void> {
  const { clock } = member;
  const untilMs = clock.nowMs() + member.waitMs("drain");
  do await new Promise<void>((resolve) => clock.schedule(DRAIN_POLL_MS, resolve));
  while (member.queues().writes + member.queues().reads > 0 && clock.nowMs() < untilMs);
}

/** How long the whole shutdown may take. */
export function shutdownMs(member: Member): number {
  const { machine, memory } = member.state;
  return member.waitMs("stop") + (machine.runsUserCode ? Math.ceil(memory.heap / SLOWEST_SNAPSHOT_BYTES_PER_MS) : 0);
}
