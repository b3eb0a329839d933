import { IDLE_PROGRESS_SAVED_MS } from "../../../engine/member/sweeper.ts";
import { zeroEndOfLog } from "../disk-damage.ts";
import type { Cluster } from "./cluster.ts";
import type { Host } from "./host.ts";
import type { Site } from "./site.ts";

/** What can happen to the directory of a member that is down. */
const MISHAPS = {
  none: "keeps its directory",
  rollback: "gets an older copy of its directory",
  shortLog: "loses the end of its log",
  damage: "gets a damaged file",
};
type Mishap = keyof typeof MISHAPS;

/**
 * A minority falls behind. Then one of the others, the victim, goes down and has a mishap. It may return to the
 * laggards while the remaining members, the witnesses, are away.
 */
export async function absence(site: Site, cluster: Cluster, mishap: Mishap): Promise<void> {
  const { random } = site.world;
  // Nobody can notice that the only member has gone back in time.
  if (mishap === "rollback" && site.hosts.length === 1) return;
  const { victim, laggards, witnesses } = drawRoles(site);
  const { configurationSlot } = victim.member.membersView();
  const copied = random.pick(["long ago", "before", "after", "after"]);
  if (copied === "before" || victim.copy === null) victim.copyDirectory();
  await site.passSomeTime();
  const laggardsReturn = await sendAway(site, laggards);
  if (copied === "after") victim.copyDirectory();
  await work(site, cluster);
  await strike(site, cluster, victim, mishap);
  const downMs = site.world.nowMs;
  if (random.chance(0.5)) await site.passSomeTime();
  const away = random.chance(0.8) ? witnesses : [];
  const witnessesReturn = await sendAway(site, away);
  if (mishap === "rollback" && victim.copy !== null) {
    const fromMs = victim.copy.atMs;
    const provenThrough = downMs - fromMs > IDLE_PROGRESS_SAVED_MS ? Infinity : await knownChosen(witnesses);
    // The voters of an older configuration may be a second quorum, which goes on until it meets the first.
    const isOlder = victim.copy.configurationSlot < configurationSlot;
    if (isOlder || away.length > 0) cluster.forget({ fromMs, toMs: isOlder ? Infinity : downMs, provenThrough });
  }
  victim.start();
  if (random.chance(0.8)) await laggardsReturn();
  await work(site, cluster);
  if (away.length > 0 && random.chance(0.2)) await giveUp(site, cluster, random.pick(away));
  await witnessesReturn();
  await site.passSomeTime();
  // Evidence, fences and alarms must outlast a restart.
  for (const host of site.hosts) if (random.chance(0.2)) await host.end();
}

function drawRoles({ world: { random }, hosts: witnesses }: Site): {
  victim: Host;
  laggards: Host[];
  witnesses: Host[];
} {
  const draw = (): Host => witnesses.splice(random.below(witnesses.length), 1)[0] as Host;
  // The first member is the most likely to have been a quorum alone.
  const victim = random.chance(0.2) ? (witnesses.shift() as Host) : draw();
  const laggards = Array.from({ length: random.chance(0.8) ? Math.floor(witnesses.length / 2) : 0 }, draw);
  return { victim, laggards, witnesses };
}

async function strike(site: Site, cluster: Cluster, victim: Host, mishap: Mishap): Promise<void> {
  const { disk } = victim.computer;
  // Only a clean stop marks the very end of the log.
  await (mishap === "shortLog" ? victim.stop() : victim.end());
  site.tell(`${victim.label} ${MISHAPS[mishap]}`);
  if (mishap === "none") return;
  if (mishap === "damage") disk.damage();
  if (mishap === "shortLog") zeroEndOfLog(disk.tamper(), site.world.random);
  if (mishap === "rollback" && victim.copy !== null) disk.mount(victim.copy.files);
  victim.excuses.add(mishap === "rollback" ? "copied" : "corrupt");
  site.lost.add(victim.name);
  cluster.distrustDisks();
}

/** Unless its saved progress proves the rollback, a witness cannot tell a lost write from an ordinary overruled vote. */
async function knownChosen(witnesses: readonly Host[]): Promise<number> {
  const directories = await Promise.all(witnesses.map((host) => host.readDirectory()));
  return Math.max(...directories.map((directory) => directory?.knownChosen ?? 0));
}

/** Removes a member that is away, if the cluster agrees. It returns later anyway. */
async function giveUp(site: Site, { leader }: Cluster, host: Host): Promise<void> {
  if (leader === undefined) return;
  site.tell(`a person asks ${leader.label} to remove ${host.label}`);
  site.lost.add(host.name);
  site.attempt(site.membership(leader).remove(host.self.id, {}));
  await site.passSomeTime();
}

/** The usual load, none, or enough that the log is cut. */
async function work(site: Site, cluster: Cluster): Promise<void> {
  const { random } = site.world;
  if (random.chance(0.2)) cluster.clients.pauseFor(20_000);
  await site.passSomeTime();
  for (let left = random.pick([0, 0, 10, 150]); left > 0 && !cluster.clients.paused; left--) {
    void cluster.write(cluster.leader ?? random.pick(cluster.hosts));
    await site.pass(10);
  }
}

/** Returns a function that brings the hosts back, one after another. */
async function sendAway(site: Site, hosts: readonly Host[]): Promise<() => Promise<void>> {
  const { random } = site.world;
  const returns: (() => void)[] = [];
  for (const host of hosts) {
    if (random.chance(0.3)) returns.push(site.isolate(host));
    else returns.push(await host.end().then(() => () => host.start()));
  }
  return async () => {
    for (const comeBack of returns) {
      comeBack();
      if (random.chance(0.3)) await site.passSomeTime();
    }
  };
}
