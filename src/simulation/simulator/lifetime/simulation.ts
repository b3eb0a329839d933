import type { Peer } from "../../../engine/bootstrap/peer-list.ts";
import type { SimulationOptions, SimulationReport } from "../simulation.ts";
import { hashText, World } from "../world.ts";
import { absence } from "./absence.ts";
import { Bootstraps } from "./bootstraps.ts";
import { type Cluster, TIMEOUT_MS } from "./cluster.ts";
import { initialMemberReturns, rot, turmoil } from "./episodes.ts";
import { forbidBootstrap, intrude } from "./intruders.ts";
import { settle } from "./keeper.ts";
import { Site } from "./site.ts";

const MAX_EPISODES = 5;
/** An episode, its repairs and a new bootstrap use fewer member ids than this. */
const IDS_PER_EPISODE = 25;

interface Episode {
  readonly name: string;
  readonly weight: number;
  /** Begins with a whole cluster. */
  play(site: Site, cluster: Cluster, bootstraps: Bootstraps): Promise<void>;
}

const EPISODES: readonly Episode[] = [
  { name: "turmoil", weight: 1, play: (site) => turmoil(site) },
  { name: "initialMemberReturns", weight: 2, play: initialMemberReturns },
  { name: "rot", weight: 2, play: rot },
  { name: "absence", weight: 1, play: (site, cluster) => absence(site, cluster, "none") },
  { name: "rollback", weight: 4, play: (site, cluster) => absence(site, cluster, "rollback") },
  { name: "shortLog", weight: 1, play: (site, cluster) => absence(site, cluster, "shortLog") },
  { name: "damage", weight: 1, play: (site, cluster) => absence(site, cluster, "damage") },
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
  const site = new Site(world, (line) => {
    const timed = `${world.nowMs.toFixed(3)} ${line}`;
    fingerprint = hashText(timed, fingerprint);
    log?.(timed);
  });
  const size = overrides?.size ?? world.random.pick([1, 2, 3, 3, 3, 3, 5, 5]);
  const faults = await live(site, size);
  const clusters = [...site.clusters.values()];
  for (const { clients } of clusters) clients.stop();
  await world.run(world.nowMs + 2 * TIMEOUT_MS, () => clusters.every(({ clients }) => clients.open === 0));
  for (const cluster of clusters) cluster.checkHistory();
  return {
    seed,
    size,
    simulatedMs: world.nowMs,
    events: world.events,
    messages: site.network.messages,
    operations: clusters.reduce((sum, { clients }) => sum + clients.operations.length, 0),
    acknowledged: clusters.reduce((sum, { clients }) => sum + clients.acknowledged, 0),
    faults,
    reached: site.reached,
    stateVersion: Math.min(...site.hosts.flatMap(({ computer }) => computer.member?.state.version ?? [])),
    fingerprint,
  };
}

/** Returns how often each episode occurred. */
async function live(site: Site, size: number): Promise<Record<string, number>> {
  const { random } = site.world;
  const counts = Object.fromEntries(EPISODES.map(({ name }) => [name, 0]));
  const bootstraps = new Bootstraps(site);
  const mend = async (): Promise<void> => {
    while (!(await settle(site))) await bootstraps.bootstrapAgain();
  };
  const grows = random.chance(0.4);
  const peers = [..."abcdefghi"].slice(0, size).map((name) => ({ name, address: `${name}:1` }));
  if (grows) bootstrapAlone(site, peers);
  else await bootstrapTogether(site, peers);
  await mend();
  for (let left = random.integer(1, MAX_EPISODES); left > 0 && site.spares.length > IDS_PER_EPISODE; left--) {
    const cluster = site.current as Cluster;
    const { name, play } = random.pick(
      EPISODES.flatMap((episode) => Array.from({ length: episode.weight }, () => episode)),
    );
    await bootstraps.backUp(random.pick(site.hosts));
    site.tell(`EPISODE ${name}`);
    counts[name] = (counts[name] ?? 0) + 1;
    await play(site, cluster, bootstraps);
    await mend();
  }
  if (size < 3) return counts;
  if (grows) await initialMemberReturns(site).then(mend);
  else await intrude(site);
  return counts;
}

async function bootstrapTogether(site: Site, peers: readonly Peer[]): Promise<void> {
  site.tell(`${peers.length} members list each other`);
  for (const peer of peers) site.install({ ...peer, peers, existing: false, hasKey: true });
  if (site.world.random.chance(0.3)) await forbidBootstrap(site);
  await turmoil(site);
}

/** As with kubeadm, the first member lists only itself, and the others are added. */
function bootstrapAlone(site: Site, peers: readonly Peer[]): void {
  const asEtcd = site.world.random.chance(0.5);
  site.tell(`a lone initial member grows to ${peers.length} members, as synod ${asEtcd ? "etcd" : "node"}`);
  for (const [index, peer] of peers.entries())
    site.install({
      ...peer,
      peers: index > 0 ? peers : [peer],
      existing: index > 0,
      hasKey: !asEtcd,
      onlyBootstraps: asEtcd,
    });
}
