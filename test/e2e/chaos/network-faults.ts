import { setTimeout as pause } from "node:timers/promises";
import { type Cut, cutOff } from "../support/cut.ts";
import type { Fault, Stage } from "./fault.ts";

/** The minimum duration of a cut. */
const CUT_MS = 10_000;

async function cutPod(stage: Stage, pod: string, cut: Cut): Promise<void> {
  const { cluster, load, heals } = stage;
  heals(await cutOff(cluster.pod(pod), cut));
  await pause(CUT_MS);
  await load.acknowledged(20, 30_000);
}

function leaderCut(name: string, cut: Cut): Fault {
  return {
    name,
    boundMs: 60_000,
    maxGapMs: 10_000,
    inject: async (stage) => cutPod(stage, await stage.cluster.leader(), cut),
  };
}

function followerCut(name: string, cut: Cut): Fault {
  return {
    name,
    boundMs: 60_000,
    maxGapMs: 10_000,
    inject: async (stage) => cutPod(stage, stage.random.pick(await stage.cluster.followers()), cut),
  };
}

export const NETWORK_FAULTS: readonly Fault[] = [
  leaderCut("disconnect the leader", "whole"),
  leaderCut("drop all packets from the leader", "mute"),
  leaderCut("drop all packets to the leader", "deaf"),
  followerCut("disconnect a follower", "whole"),
  followerCut("drop all packets from a follower", "mute"),
  followerCut("drop all packets to a follower", "deaf"),
];
