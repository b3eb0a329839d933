import { IDLE_PROGRESS_SAVED_MS } from "../../../engine/member/sweeper.ts";
import { zeroEndOfWal } from "../disk-corruption.ts";
import type { LifetimeCluster } from "./cluster.ts";
import type { Host } from "./host.ts";
import type { Fleet } from "./fleet.ts";

/** What can happen to the directory of a member that is down. */
const MISHAPS = {
  none: "keeps its directory",
  rollback: "gets an older copy of its directory",
  shortLog: "loses the end of its log",
  corruption: "gets a corrupt file",
};
type Mishap = keyof typeof MISHAPS;

/**
 * An episode in which a minority, the laggards, falls behind. Then another member, the victim, goes down and suffers
 * one of `MISHAPS`, such as a rollback. The victim may return to the laggards while the remaining members, the
 * witnesses, are away.
 */
export async function absence(fleet: Fleet, cluster: LifetimeCluster, mishap: Mishap): Promise<void> {
  const { random } = fleet.world;
  // Skip the rollback in a single-member cluster, where no peer could detect it.
  if (mishap === "rollback" && fleet.hosts.length === 1) return;
  const { victim, laggards, witnesses } = drawRoles(fleet);
  const { configurationSlot } = victim.member.membersView();
  const copied = random.pick(["long ago", "before", "after", "after"]);
  if (copied === "before" || victim.copy === null) victim.copyDirectory();
  await fleet.passSomeTime();
  const laggardsReturn = await sendAway(fleet, laggards);
  if (copied === "after") victim.copyDirectory();
  await work(fleet, cluster);
  await strike(fleet, cluster, victim, mishap);
  const downMs = fleet.world.nowMs;
  if (random.chance(0.5)) await fleet.passSomeTime();
  const away = random.chance(0.8) ? witnesses : [];
  const witnessesReturn = await sendAway(fleet, away);
  if (mishap === "rollback" && victim.copy !== null) {
    const fromMs = victim.copy.atMs;
    const provenThrough = downMs - fromMs > IDLE_PROGRESS_SAVED_MS ? Infinity : await knownChosen(witnesses);
    // Tell the checks which writes the rollback may lose. If the restored copy has an older configuration, that
    // includes future writes, because its voters may form a second quorum that serves until it meets the real one.
    const isOlder = victim.copy.configurationSlot < configurationSlot;
    if (isOlder || away.length > 0) cluster.forget({ fromMs, toMs: isOlder ? Infinity : downMs, provenThrough });
  }
  victim.start();
  if (random.chance(0.8)) await laggardsReturn();
  await work(fleet, cluster);
  if (away.length > 0 && random.chance(0.2)) await giveUp(fleet, cluster, random.pick(away));
  await witnessesReturn();
  await fleet.passSomeTime();
  // Stop some members at random, to test that fences, alarms and the evidence for them survive a restart.
  for (const host of fleet.hosts) if (random.chance(0.2)) await host.end();
}

function drawRoles({ world: { random }, hosts: witnesses }: Fleet): {
  victim: Host;
  laggards: Host[];
  witnesses: Host[];
} {
  const draw = (): Host => witnesses.splice(random.below(witnesses.length), 1)[0] as Host;
  // Prefer the first member as the victim, because it is the most likely to have once been the only voter.
  const victim = random.chance(0.2) ? (witnesses.shift() as Host) : draw();
  const laggards = Array.from({ length: random.chance(0.8) ? Math.floor(witnesses.length / 2) : 0 }, draw);
  return { victim, laggards, witnesses };
}

async function strike(fleet: Fleet, cluster: LifetimeCluster, victim: Host, mishap: Mishap): Promise<void> {
  const { disk } = victim.computer;
  // Stop cleanly before cutting the WAL short: only a clean stop marks the WAL's end, which reveals the loss.
  await (mishap === "shortLog" ? victim.stop() : victim.end());
  fleet.tell(`${victim.label} ${MISHAPS[mishap]}`);
  if (mishap === "none") return;
  if (mishap === "corruption") disk.corrupt();
  if (mishap === "shortLog") zeroEndOfWal(disk.tamper(), fleet.world.random);
  if (mishap === "rollback" && victim.copy !== null) disk.mount(victim.copy.files);
  victim.excuses.add(mishap === "rollback" ? "copied" : "corrupt");
  fleet.lost.add(victim.name);
  cluster.distrustDisks();
}

/**
 * The highest slot that any of these hosts has saved as chosen. Above that slot, they cannot tell a write that a peer's
 * disk rollback has lost from a vote that a later leader has legitimately overruled.
 */
async function knownChosen(witnesses: readonly Host[]): Promise<number> {
  const directories = await Promise.all(witnesses.map((host) => host.readDirectory()));
  return Math.max(...directories.map((directory) => directory?.knownChosen ?? 0));
}

/** Asks the leader to remove an absent member. Its host comes back later, whether or not it was removed. */
async function giveUp(fleet: Fleet, { leader }: LifetimeCluster, host: Host): Promise<void> {
  if (leader === undefined) return;
  fleet.tell(`a person asks ${leader.label} to remove ${host.label}`);
  fleet.lost.add(host.name);
  fleet.attempt(fleet.membership(leader).remove(host.self.id, {}));
  await fleet.passSomeTime();
}

/** Lets time pass under a random load: the usual one, none, or enough writes to truncate the log. */
async function work(fleet: Fleet, cluster: LifetimeCluster): Promise<void> {
  const { random } = fleet.world;
  if (random.chance(0.2)) cluster.clients.pauseFor(20_000);
  await fleet.passSomeTime();
  for (let left = random.pick([0, 0, 10, 150]); left > 0 && !cluster.clients.paused; left--) {
    void cluster.write(cluster.leader ?? random.pick(cluster.hosts));
    await fleet.pass(10);
  }
}

/** Returns a function that brings the hosts back, one after another. */
async function sendAway(fleet: Fleet, hosts: readonly Host[]): Promise<() => Promise<void>> {
  const { random } = fleet.world;
  const returns: (() => void)[] = [];
  for (const host of hosts) {
    if (random.chance(0.3)) returns.push(fleet.isolate(host));
    else returns.push(await host.end().then(() => () => host.start()));
  }
  return async () => {
    for (const comeBack of returns) {
      comeBack();
      if (random.chance(0.3)) await fleet.passSomeTime();
    }
  };
}
