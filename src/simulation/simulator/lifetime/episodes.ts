import { flipBit } from "../disk-corruption.ts";
import type { LifetimeCluster } from "./cluster.ts";
import type { Host } from "./host.ts";
import type { Fleet } from "./fleet.ts";

const TURMOIL_MS = 30_000;
const MAX_LOST_DISKS = 6;
/** Within this time, a member's scrub finds and repairs a corrupt file. */
const SCRUBBED_MS = 20_000;

/** Power cuts, lost disks, cut links, and calls and saves that are slow or fail. */
export async function turmoil(fleet: Fleet, lossRate = fleet.world.random.pick([0.1, 0.3, 0.8])): Promise<void> {
  const { world, network } = fleet;
  const { random } = world;
  const startSoon = (host: Host): void => world.after(random.pick([10, 3_000]) * random.next(), () => host.start());
  const untilMs = world.nowMs + TURMOIL_MS;
  let lostDisks = 0;
  const strike = (): void => {
    if (world.nowMs >= untilMs) return;
    const host = random.chance(0.5) ? (fleet.hosts[0] as Host) : random.pick(fleet.hosts);
    if (random.chance(lossRate) && lostDisks++ < MAX_LOST_DISKS) return startSoon(fleet.loseDisk(host));
    const other = random.pick(fleet.hosts);
    if (other !== host && random.chance(0.3)) {
      fleet.tell(`${host.label} no longer reaches ${other.label}`);
      return network.cut([[host.computer.number, other.computer.number]]);
    }
    host.crash();
    startSoon(host);
  };
  fleet.faulty = true;
  // Aim extra faults at the short, dangerous time after a host has saved its bootstrap record.
  fleet.onWritten = () => random.chance(0.5) && world.after(random.exponential(300), strike);
  for (let count = random.below(6); count > 0; count--) world.after(random.next() * TURMOIL_MS, strike);
  fleet.hosts.forEach(startSoon);
  await fleet.pass(TURMOIL_MS);
}

/** An episode: the first member loses its disk and restarts with its original flags, which may list only itself. */
export async function initialMemberReturns(fleet: Fleet): Promise<void> {
  const initialMember = fleet.loseDisk(fleet.hosts[0] as Host);
  initialMember.flags = { ...initialMember.flags, existing: false };
  const reconnect = fleet.world.random.chance(0.7) ? fleet.isolate(initialMember) : null;
  await fleet.passSomeTime();
  initialMember.start();
  await fleet.pass(10_000 * fleet.world.random.next());
  reconnect?.();
  await fleet.passSomeTime();
}

/**
 * Simulates bit rot in a running member's file. A peer may lose its disk meanwhile, and need that member's data. The
 * member is stopped only after its background scrub has had time to repair the file.
 */
export async function rot(fleet: Fleet, cluster: LifetimeCluster): Promise<void> {
  const { random } = fleet.world;
  const victim = random.pick([cluster.leader as Host, random.pick(fleet.hosts)]);
  const files = random.pick([/^data\/snapshots\/.*snap$/, /^data\/wal\//, /^data\/\w+\.json$/]);
  fleet.tell(
    `${victim.label} gets a flipped bit in ${flipBit(victim.computer.disk.tamper(), files, random) ?? "no file"}`,
  );
  if (fleet.hosts.length > 2 && random.chance(0.6))
    fleet.loseDisk(random.pick(fleet.hosts.filter((host) => host !== victim))).start();
  await fleet.pass(SCRUBBED_MS);
  await victim.end();
}
