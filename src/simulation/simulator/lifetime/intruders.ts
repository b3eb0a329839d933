import { SILENT_MS } from "../../../engine/bootstrap/replacement.ts";
import { Violation } from "../../scenario/violation.ts";
import type { Host } from "./host.ts";
import type { Fleet } from "./fleet.ts";

/** Starts one member with flags that conflict with the others', and checks that no cluster is bootstrapped. */
export async function forbidBootstrap(fleet: Fleet): Promise<void> {
  const { world, hosts } = fleet;
  const odd = world.random.pick(hosts);
  const { flags } = odd;
  const existing = hosts.length < 3 || world.random.chance(0.5);
  const absent = world.random.pick(existing ? hosts : hosts.filter((host) => host !== odd));
  odd.flags = existing
    ? { ...flags, existing }
    : { ...flags, peers: flags.peers.filter(({ name }) => name !== absent.flags.name) };
  for (const host of hosts) host.start();
  await world.run(5_000);
  if (fleet.clusters.size > 0) throw new Violation(`a cluster was bootstrapped against the flags of ${flags.name}`);
  odd.crash();
  odd.flags = flags;
}

/** Ways to replace a member with an empty-disk process that the cluster must refuse, such as one without the key. */
const INTRUDERS: Readonly<Record<string, (fleet: Fleet, old: Host) => Host | Promise<Host>>> = {
  "live old self": (fleet, old) => {
    fleet.world.after(SILENT_MS, () => old.crash());
    fleet.world.after(1.5 * SILENT_MS, () => old.start());
    return fleet.install(old.flags);
  },
  "no key": (fleet, old) => {
    old.flags = { ...old.flags, hasKey: false };
    return fleet.loseDisk(old);
  },
  "other address": (fleet, old) => {
    const moved = { name: old.flags.name, address: "elsewhere:1" };
    old.flags = {
      ...old.flags,
      ...moved,
      peers: old.flags.peers.map((peer) => (peer.name === moved.name ? moved : peer)),
    };
    return fleet.loseDisk(old);
  },
  removed: async (fleet, old) => {
    const via = fleet.hosts.find((host) => host !== old) as Host;
    fleet
      .membership(via)
      .remove(old.self.id, {})
      .catch((error: unknown) => fleet.world.fail(error));
    await fleet.world.run(fleet.world.nowMs + 5_000);
    return fleet.loseDisk(old);
  },
};

export async function intrude(fleet: Fleet): Promise<void> {
  const { world } = fleet;
  const [name, prepare] = world.random.pick(Object.entries(INTRUDERS));
  fleet.tell(`an empty process tries to get in: ${name}`);
  const intruder = await prepare(fleet, world.random.pick(fleet.hosts));
  intruder.start();
  await world.run(world.nowMs + 3 * SILENT_MS);
  if (intruder.onDisk !== null) throw new Violation(`an empty member got into the cluster: ${name}`);
  fleet.count(`intruder ${name.replaceAll(" ", "-")}`);
}
