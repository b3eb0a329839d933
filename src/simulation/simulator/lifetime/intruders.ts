import { SILENT_MS } from "../../../engine/bootstrap/replacement.ts";
import { Violation } from "../../scenario/violation.ts";
import type { Host } from "./host.ts";
import type { Site } from "./site.ts";

/** One member has flags that must keep all of them from bootstrapping a cluster. */
export async function forbidBootstrap(site: Site): Promise<void> {
  const { world, hosts } = site;
  const odd = world.random.pick(hosts);
  const { flags } = odd;
  const existing = hosts.length < 3 || world.random.chance(0.5);
  const absent = world.random.pick(existing ? hosts : hosts.filter((host) => host !== odd));
  odd.flags = existing
    ? { ...flags, existing }
    : { ...flags, peers: flags.peers.filter(({ name }) => name !== absent.flags.name) };
  for (const host of hosts) host.start();
  await world.run(5_000);
  if (site.clusters.size > 0) throw new Violation(`a cluster was bootstrapped against the flags of ${flags.name}`);
  odd.crash();
  odd.flags = flags;
}

/** Each case turns a member into an empty process that must stay out. */
const INTRUDERS: Readonly<Record<string, (site: Site, old: Host) => Host | Promise<Host>>> = {
  "live old self": (site, old) => {
    site.world.after(SILENT_MS, () => old.crash());
    site.world.after(1.5 * SILENT_MS, () => old.start());
    return site.install(old.flags);
  },
  "no key": (site, old) => {
    old.flags = { ...old.flags, hasKey: false };
    return site.loseDisk(old);
  },
  "other address": (site, old) => {
    const moved = { name: old.flags.name, address: "elsewhere:1" };
    old.flags = {
      ...old.flags,
      ...moved,
      peers: old.flags.peers.map((peer) => (peer.name === moved.name ? moved : peer)),
    };
    return site.loseDisk(old);
  },
  removed: async (site, old) => {
    const via = site.hosts.find((host) => host !== old) as Host;
    site
      .membership(via)
      .remove(old.self.id, {})
      .catch((error: unknown) => site.world.fail(error));
    await site.world.run(site.world.nowMs + 5_000);
    return site.loseDisk(old);
  },
};

export async function intrude(site: Site): Promise<void> {
  const { world } = site;
  const [name, prepare] = world.random.pick(Object.entries(INTRUDERS));
  site.tell(`an empty process tries to get in: ${name}`);
  const intruder = await prepare(site, world.random.pick(site.hosts));
  intruder.start();
  await world.run(world.nowMs + 3 * SILENT_MS);
  if (intruder.onDisk !== null) throw new Violation(`an empty member got into the cluster: ${name}`);
  site.count(`intruder ${name.replaceAll(" ", "-")}`);
}
