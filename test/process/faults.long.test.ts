import { describe } from "vitest";
import type { Disk } from "../harness/process/cluster.ts";
import { faultTest } from "./fault-test.ts";
import { killLeader, pauseLeader, restartAll, stopEachInTurn } from "./faults.ts";

describe("five members on a disk that loses unsynced data stay linearizable while", () => {
  const disk = "volatile";
  faultTest("the leader is killed and restarted 20 times", 5, disk, (cluster, load) => killLeader(cluster, load, 20), {
    retries: 3,
  });
  faultTest("the leader is paused and resumed", 5, disk, (cluster, load) => pauseLeader(cluster, load, 3));
  faultTest("all members are killed at the same time", 5, disk, (cluster, load) => restartAll(cluster, load, 2));
  faultTest("each member in turn is stopped and restarted", 5, disk, stopEachInTurn);
});

describe.each<[number, Disk]>([
  [1, "volatile"],
  [2, "volatile"],
  [4, "volatile"],
  [5, "real"],
])("a cluster of %i on a %s disk stays linearizable while", (nodes, disk) => {
  faultTest(
    "the leader is killed and paused, all members are killed, and each is stopped",
    nodes,
    disk,
    async (cluster, load) => {
      await killLeader(cluster, load, 3);
      await pauseLeader(cluster, load, 1);
      await restartAll(cluster, load, 1);
      await stopEachInTurn(cluster, load);
    },
  );
});
