import { it } from "vitest";
import { type Disk, type TestCluster, withCluster } from "../harness/process/cluster.ts";
import { type LoadRun, type LoadRunOptions, underLoad } from "../harness/process/load-run.ts";

/** So little that a member that was down gets the entries it missed from the disk of a peer. */
const CHOSEN_BYTES = 4 * 1024;

type Faults = (cluster: TestCluster, load: LoadRun) => Promise<void>;

/** A test in which `body` injects faults into a cluster under load. Afterwards the history must be linearizable. */
export function faultTest(
  title: string,
  nodes: number,
  disk: Disk,
  body: Faults,
  more: Partial<LoadRunOptions> = {},
): void {
  const name = `${title} (${nodes} members, ${disk} disk)`;
  it(title, () =>
    withCluster({ nodes, disk, chosenBytes: CHOSEN_BYTES }, async (cluster) => {
      await underLoad(cluster, { name, seed: nodes, ...more }, (load) => body(cluster, load));
    }),
  );
}
