import { allMembers } from "../../../paxos/configuration.ts";
import { checkReset } from "../../../engine/membership/reset.ts";
import { LastCopyDeleted, NoProgress, WriteVanished } from "../violations.ts";
import { type LifetimeCluster, holds } from "./cluster.ts";
import type { Host } from "./host.ts";
import type { Fleet } from "./fleet.ts";
import { nextJoinStep, takeJoinStep } from "../../../engine/membership/learner-promotion.ts";

const ROUND_MS = 1_000;
const RECOVERY_MS = 60_000;
/** How long the operator waits for a cluster that may have lost its majority. */
const PATIENCE_MS = 20_000;

/**
 * Ends all faults, and then does what an operator and a person would do, until all hosts vote in one cluster. Returns
 * false if that cluster has lost its majority.
 */
export async function settle(fleet: Fleet): Promise<boolean> {
  fleet.faulty = false;
  fleet.network.heal();
  for (let waitedMs = 0; waitedMs < RECOVERY_MS; waitedMs += ROUND_MS) {
    for (const host of fleet.hosts) await repair(fleet, host);
    await fleet.pass(ROUND_MS);
    const cluster = fleet.current;
    if (cluster === null) continue;
    if (cluster.whole) {
      await checkWrites(fleet, cluster);
      if (!cluster.hosts.some(({ alarmed }) => alarmed)) return closeEpisode(fleet, cluster);
      clearAlarm(fleet, cluster);
    } else if (cluster.leader?.alarmed === true && cluster.hosts.every(hasTakenSides)) {
      await checkWrites(fleet, cluster);
      for (const host of cluster.hosts)
        if (host.fence !== null) fleet.loseDisk(host, "is exported, and emptied by hand");
    }
    if (waitedMs >= PATIENCE_MS && mayBeStuck(fleet)) return false;
  }
  throw new NoProgress(`the members did not all vote within ${RECOVERY_MS} ms after everything had healed`);
}

function hasTakenSides({ fence, computer }: Host): boolean {
  return fence === null ? computer.member?.problem === null : fence.kind === "forked";
}

/** Whether the members may rightly wait forever: some data is left, but perhaps not on a majority. */
function mayBeStuck({ lost, hosts, current }: Fleet): boolean {
  // After a disk rollback has forked the log, fencing the rolled-back member can leave both sides without a quorum.
  const isForked = hosts.some(({ alarmed, fence }) => alarmed || fence?.kind === "forked");
  const isCopyOut = hosts.some(({ fence, excuses }) => fence !== null && excuses.has("copied"));
  if (isForked && isCopyOut && current?.leader === undefined) return true;
  return 2 * lost.size >= hosts.length && hosts.some(({ onDisk, flags }) => onDisk !== null || flags.existing);
}

function closeEpisode(fleet: Fleet, cluster: LifetimeCluster): true {
  fleet.tell(`${cluster.name} is whole, with ${cluster.writes.length} acknowledged writes`);
  fleet.lost.clear();
  cluster.forgotten = null;
  return true;
}

/**
 * Checks that every serving member has every acknowledged write. Only a disk rollback excuses a loss. If members can
 * detect that loss, they must raise an alarm, and some data directory must still hold the write.
 */
async function checkWrites(fleet: Fleet, cluster: LifetimeCluster): Promise<void> {
  const due = [...cluster.writes];
  await fleet.pass(ROUND_MS);
  const serving = cluster.hosts.filter(({ computer }) => computer.member?.problem === null);
  const lost = due.filter((write) => serving.some(({ member }) => !holds(member.state, write)));
  if (lost.length === 0) return;
  const directories = await Promise.all(cluster.hosts.map((host) => host.readDirectory()));
  for (const write of lost) {
    if (cluster.mayLack(write) && write.slot > (cluster.forgotten?.provenThrough ?? Infinity)) continue;
    if (!cluster.mayLack(write) || !serving.every(({ alarmed }) => alarmed))
      throw new WriteVanished(
        `"${write.key}", acknowledged at ${Math.round(write.acknowledgedMs)} ms, is gone without an alarm`,
      );
    if (!directories.some((directory) => directory !== null && holds(directory.state, write)))
      throw new LastCopyDeleted(`no directory has "${write.key}"`);
  }
  fleet.tell(`${cluster.name} lacks ${lost.length} acknowledged writes`);
  cluster.writes = cluster.writes.filter((write) => !lost.includes(write));
}

function clearAlarm(fleet: Fleet, { leader }: LifetimeCluster): void {
  fleet.count("outcome fork");
  fleet.tell("a person clears the alarm");
  for (const fork of leader?.member.forks ?? []) void leader?.write({ type: "setForkAlarm", fork, raised: false });
}

async function repair(fleet: Fleet, host: Host): Promise<void> {
  const leader = fleet.current?.leader;
  // Reset a member only if there is a leader. Without one, even a fenced member's data may be needed for a recovery.
  if (leader !== undefined && (await allowsReset(host, leader))) return fleet.loseDisk(host, "is reset").start();
  if (new RegExp(`Restart it|restart ${host.name}\\.`).test(host.status().waiting ?? "")) host.kill();
  host.start();
  if (host.copy === null) host.copyDirectory();
  if (leader === undefined || fleet.hosts.some(({ note }) => note !== null && note.peers.length > 1)) return;
  fleet.attempt(admit(fleet, leader, host));
}

/**
 * Whether the production code lets a member delete its data directory. Like the controller, the simulated operator
 * passes `force` to vouch for the quorum.
 */
function allowsReset({ self: { id }, fence, computer: { member } }: Host, leader: Host): Promise<boolean> {
  const { configuration, configurationSlot, done } = leader.member.membersView();
  const list = { configuration: configurationSlot, pending: done !== true, members: allMembers(configuration) };
  const deps = {
    self: id,
    fence,
    forked: member?.status.has("forked") ?? false,
    bootstrapped: true,
    left: member?.status.has("removed") === true ? member.membersView() : null,
    force: true,
    knownMembers: async () => list.members,
    askMembers: async () => list,
  };
  return checkReset(id, deps).then(
    () => true,
    () => false,
  );
}

/** One step of `synod member add` or `replace`, for a host that cannot get in by itself. */
async function admit(fleet: Fleet, leader: Host, host: Host): Promise<void> {
  const { configuration, configurationSlot } = leader.member.membersView();
  const voter = configuration.voters.find(({ name }) => name === host.name);
  if (voter?.id === host.self.id || (voter !== undefined && host.flags.onlyBootstraps !== true)) return;
  // Claim that every learner has caught up, so that the leader itself must refuse to promote one that lags.
  const learners = configuration.learners.map((learner) => ({ ...learner, role: "learner" as const, caughtUp: true }));
  const step = nextJoinStep({ ...host.self, bootstrapped: host.onDisk !== null, replaces: voter?.id }, learners);
  if (step.type === "add" && host.flags.onlyBootstraps === true && !host.flags.existing) {
    host.kill("gets --initial-cluster-state=existing");
    host.flags = { ...host.flags, existing: true };
    return;
  }
  return takeJoinStep(fleet.membership(leader), step, { plannedFrom: configurationSlot });
}
