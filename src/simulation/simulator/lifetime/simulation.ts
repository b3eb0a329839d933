import type { Peer } from "../../../engine/bootstrap/peer-list.ts";
import type { SimulationOptions, SimulationReport } from "../simulation.ts";
import { hashText, World } from "../world.ts";
import { absence } from "./absence.ts";
import { Bootstraps } from "./bootstraps.ts";
import { type LifetimeCluster, TIMEOUT_MS } from "./cluster.ts";
import { initialMemberReturns, rot, turmoil } from "./episodes.ts";
import { forbidBootstrap, intrude } from "./intruders.ts";
import { settle } from "./operator.ts";
import { Fleet } from "./fleet.ts";

const MAX_EPISODES = 5;
/** The spare member ids needed to start another episode of faults. They also cover its repairs and a new bootstrap. */
const IDS_PER_EPISODE = 25;

interface Episode {
  readonly name: string;
  readonly weight: number;
  /** Plays the episode. At its start, all hosts are ready voters of the cluster. */
  play(fleet: Fleet, cluster: LifetimeCluster, bootstraps: Bootstraps): Promise<void>;
}

const EPISODES: readonly Episode[] = [
  { name: "turmoil", weight: 1, play: (fleet) => turmoil(fleet) },
  { name: "initialMemberReturns", weight: 2, play: initialMemberReturns },
  { name: "rot", weight: 2, play: rot },
  { name: "absence", weight: 1, play: (fleet, cluster) => absence(fleet, cluster, "none") },
  { name: "rollback", weight: 4, play: (fleet, cluster) => absence(fleet, cluster, "rollback") },
  { name: "shortLog", weight: 1, play: (fleet, cluster) => absence(fleet, cluster, "shortLog") },
  { name: "corruption", weight: 1, play: (fleet, cluster) => absence(fleet, cluster, "corruption") },
  { name: "newBootstrap", weight: 2, play: (_site, _cluster, bootstraps) => bootstraps.bootstrapAgain() },
];

/**
 * Runs a whole lifetime from one seed. Empty members bootstrap a cluster and go through random episodes. After each,
 * the cluster is repaired, or a new one begins. Throws the violation that it finds.
 */
export async function simulateLifetime({
  seed,
  drainPromises,
  overrides,
  log,
}: SimulationOptions): Promise<SimulationReport> {
  const world = new World(seed, drainPromises);
  let fingerprint = 0;
  const fleet = new Fleet(world, (line) => {
    const timed = `${world.nowMs.toFixed(3)} ${line}`;
    fingerprint = hashText(timed, fingerprint);
    log?.(timed);
  });
  const size = overrides?.size ?? world.random.pick([1, 2, 3, 3, 3, 3, 5, 5]);
  const faults = await live(fleet, size);
  const clusters = [...fleet.clusters.values()];
  for (const { clients } of clusters) clients.stop();
  await world.run(world.nowMs + 2 * TIMEOUT_MS, () => clusters.every(({ clients }) => clients.open === 0));
  for (const cluster of clusters) cluster.checkHistory();
  return {
    seed,
    size,
    simulatedMs: world.nowMs,
    events: world.events,
    messages: fleet.network.messages,
    operations: clusters.reduce((sum, { clients }) => sum + clients.operations.length, 0),
    acknowledged: clusters.reduce((sum, { clients }) => sum + clients.acknowledged, 0),
    faults,
    reached: fleet.reached,
    stateVersion: Math.min(...fleet.hosts.flatMap(({ computer }) => computer.member?.state.version ?? [])),
    fingerprint,
  };
}

/** Returns how often each episode occurred. */
async function live(fleet: Fleet, size: number): Promise<Record<string, number>> {
  const { random } = fleet.world;
  const counts = Object.fromEntries(EPISODES.map(({ name }) => [name, 0]));
  const bootstraps = new Bootstraps(fleet);
  const repair = async (): Promise<void> => {
    while (!(await settle(fleet))) await bootstraps.bootstrapAgain();
  };
  const grows = random.chance(0.4);
  const peers = [..."abcdefghi"].slice(0, size).map((name) => ({ name, address: `${name}:1` }));
  if (grows) bootstrapAlone(fleet, peers);
  else await bootstrapTogether(fleet, peers);
  await repair();
  for (let left = random.integer(1, MAX_EPISODES); left > 0 && fleet.spares.length > IDS_PER_EPISODE; left--) {
    const cluster = fleet.current as LifetimeCluster;
    const { name, play } = random.pick(
      EPISODES.flatMap((episode) => Array.from({ length: episode.weight }, () => episode)),
    );
    await bootstraps.backUp(random.pick(fleet.hosts));
    fleet.tell(`EPISODE ${name}`);
    counts[name] = (counts[name] ?? 0) + 1;
    await play(fleet, cluster, bootstraps);
    await repair();
  }
  if (size < 3) return counts;
  if (grows) await initialMemberReturns(fleet).then(repair);
  else await intrude(fleet);
  return counts;
}

async function bootstrapTogether(fleet: Fleet, peers: readonly Peer[]): Promise<void> {
  fleet.tell(`${peers.length} members list each other`);
  for (const peer of peers) fleet.install({ ...peer, peers, existing: false, hasKey: true });
  if (fleet.world.random.chance(0.3)) await forbidBootstrap(fleet);
  await turmoil(fleet);
}

/** As with kubeadm, the first member lists only itself, and the others are added. */
function bootstrapAlone(fleet: Fleet, peers: readonly Peer[]): void {
  const asEtcd = fleet.world.random.chance(0.5);
  fleet.tell(`a single-member cluster grows to ${peers.length} members, as synod ${asEtcd ? "etcd" : "node"}`);
  for (const [index, peer] of peers.entries())
    fleet.install({
      ...peer,
      peers: index > 0 ? peers : [peer],
      existing: index > 0,
      hasKey: !asEtcd,
      onlyBootstraps: asEtcd,
    });
}
