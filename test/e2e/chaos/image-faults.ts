import { setTimeout as pause } from "node:timers/promises";
import { MISSING_IMAGE, SECOND_IMAGE } from "../../harness/kubernetes/images.ts";
import { podState } from "../../harness/kubernetes/paxos-under-test.ts";
import type { Fault } from "./fault.ts";

/** How long to check that a broken roll-out does not continue with the next member. */
const WATCHED_MS = 10_000;

export const IMAGE_FAULTS: readonly Fault[] = [
  {
    name: "roll out a new image",
    boundMs: 180_000,
    maxGapMs: 2_000,
    async inject({ cluster, heals }) {
      const { image } = cluster.resource.spec;
      await cluster.patchSpec({ image: SECOND_IMAGE });
      heals(() => cluster.patchSpec({ image }));
      await cluster.untilFullStrength(180_000);
      const images = cluster.pods.map(({ spec }) => spec?.containers[0]?.image);
      if (images.some((one) => one !== SECOND_IMAGE)) throw new Error(`the pods run ${images.join(", ")}`);
    },
  },
  {
    name: "roll out a broken image",
    boundMs: 180_000,
    maxGapMs: 2_000,
    async inject({ cluster, load, heals }) {
      const { image } = cluster.resource.spec;
      const leader = await cluster.leader();
      heals(() => cluster.patchSpec({ image }));
      await cluster.patchSpec({ image: MISSING_IMAGE });
      const broken = (): readonly string[] =>
        cluster.pods.filter(({ spec }) => spec?.containers[0]?.image === MISSING_IMAGE).map(podState);
      await cluster.view.until("a pod fails to find its image", 60_000, () =>
        broken().some((state) => /Image/.test(state)) ? null : "none does",
      );
      await pause(WATCHED_MS);
      await load.acknowledged(20, 10_000);
      if (broken().length !== 1)
        throw new Error(`the broken image reached more than one member: ${broken().join(", ")}`);
      if (broken()[0]?.startsWith(`${leader} `))
        throw new Error("the leader's pod was the first to get the broken image");
    },
  },
];
