import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import type { Summary } from "../../harness/judge.ts";
import { kubernetesCluster } from "../../harness/kubernetes/cluster/chosen.ts";
import { LoadRun } from "../../harness/kubernetes/load-run.ts";
import { Place } from "../../harness/kubernetes/place.ts";
import { Release } from "../../harness/kubernetes/release.ts";
import type { Fault, Stage } from "./fault.ts";
import type { FaultRow } from "./report.ts";
import { runFault } from "./run-fault.ts";

const MEMBERS = 3;
/** Little more than a member's WAL and snapshots need, so that a volume fills quickly. */
const VOLUME_SIZE = "192Mi";
const START_BOUND_MS = 120_000;

/** One cluster under load, and the faults that are injected into it one at a time. */
export class ChaosRun {
  readonly rows: FaultRow[] = [];
  readonly place: Place;
  readonly #stage: Omit<Stage, "heals">;

  private constructor(place: Place, stage: Omit<Stage, "heals">) {
    this.place = place;
    this.#stage = stage;
  }

  /** Installs a cluster and starts the load. */
  static async start(seed: number): Promise<ChaosRun> {
    const place = await Place.make("chaos");
    const storage = {
      size: VOLUME_SIZE,
      ...(kubernetesCluster.lacks["sized volumes"] === undefined ? { storageClassName: "sized" } : {}),
    };
    // The name must be unique on this Kubernetes, because a drain selects pods of all namespaces by their labels.
    const release = await Release.install(place, {
      name: place.namespace,
      values: { cluster: { replicas: MEMBERS, storage } },
    });
    const { cluster, controller } = release;
    await cluster.untilFullStrength(START_BOUND_MS);
    const load = await LoadRun.start(cluster, { seed, cpu: "500m", audited: true });
    return new ChaosRun(place, { cluster, controller, load, random: new SeededRandom(seed) });
  }

  /** Why a fault cannot be injected on this cluster, or null if it can. */
  whyNot({ needs }: Fault): string | null {
    return needs === undefined ? null : (kubernetesCluster.lacks[needs] ?? null);
  }

  async inject(fault: Fault): Promise<FaultRow> {
    const row = await runFault(fault, this.#stage);
    this.rows.push(row);
    return row;
  }

  /** Stops the load and checks everything that its clients saw. */
  end(): Promise<Summary> {
    return this.#stage.load.end();
  }
}
