import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import type { Summary } from "../../simulation/linearizability/summary.ts";
import { Holders } from "../holders/holders.ts";
import type { Images } from "../support/images.ts";
import { LoadRun } from "../support/load-run.ts";
import { Place } from "../support/place.ts";
import { Release } from "../support/release.ts";
import type { Target } from "../support/target.ts";
import type { Fault, Need, Stage } from "./fault.ts";
import type { FaultRow } from "./report.ts";
import { runFault } from "./run-fault.ts";

const MEMBERS = 3;
/** Little more than a member's log and snapshots need, so that a volume fills quickly. */
const VOLUME_SIZE = "192Mi";
const START_BOUND_MS = 120_000;

/** One cluster under load, and the faults that are injected into it one at a time. */
export class ChaosRun {
  readonly rows: FaultRow[] = [];
  readonly place: Place;
  readonly #target: Target;
  readonly #images: Images;
  readonly #stage: Omit<Stage, "heals">;
  readonly #holders: Holders;

  private constructor(
    target: Target,
    images: Images,
    place: Place,
    { holders, ...stage }: Omit<Stage, "heals"> & { readonly holders: Holders },
  ) {
    this.#holders = holders;
    this.#target = target;
    this.#images = images;
    this.place = place;
    this.#stage = stage;
  }

  /** Installs a cluster and starts the load. */
  static async start(target: Target, images: Images, seed: number): Promise<ChaosRun> {
    const place = await Place.make(target.api, "chaos");
    const storage = {
      size: VOLUME_SIZE,
      ...(target.sizedClass === null ? {} : { storageClassName: target.sizedClass }),
    };
    // The name must be unique on this Kubernetes, because a drain selects pods of all namespaces by their labels.
    const release = await Release.install(place, {
      name: place.namespace,
      image: images.synod,
      values: { cluster: { replicas: MEMBERS, storage } },
    });
    const { cluster, controller } = release;
    await cluster.untilFullStrength(START_BOUND_MS);
    const clients = {
      namespace: place.namespace,
      image: images.synod,
      cluster,
      endpoints: cluster.addresses(MEMBERS),
    };
    const holders = await Holders.start(clients);
    const load = await LoadRun.start(target.api, { name: "load", seed, ...clients });
    const stage = {
      holders,
      cluster,
      controller,
      load,
      random: new SeededRandom(seed),
      secondImage: () => present(images.second, "a second image"),
      node: () => present(target.node, "access to the node's machine"),
    };
    return new ChaosRun(target, images, place, stage);
  }

  /** Why a fault cannot be injected on this cluster, or null if it can. */
  whyNot({ needs }: Fault): string | null {
    return whyImpossible(needs, this.#target, this.#images);
  }

  async inject(fault: Fault): Promise<FaultRow> {
    const row = await runFault(fault, this.#stage);
    this.rows.push(row);
    return row;
  }

  /** Checks the writes that were made under a lock. Resolves with a summary. */
  checkHolders(): Promise<string> {
    return this.#holders.check();
  }

  /** Stops the load and checks everything that its clients saw. */
  end(): Promise<Summary> {
    return this.#stage.load.end();
  }
}

/** Why a requirement cannot be met with this cluster and these images, or null if it can. */
function whyImpossible(need: Need | undefined, target: Target, images: Images): string | null {
  switch (need) {
    case undefined:
      return null;
    case "node":
      return target.node === null ? "needs access to the node's machine" : null;
    case "sized volumes":
      return target.node === null || target.sizedClass === null
        ? "needs access to the node's machine, and volumes of a fixed size"
        : null;
    case "second image":
      return images.second === null ? "needs a second image, SYNOD_E2E_SECOND_IMAGE" : null;
  }
}

function present<T>(value: T | null, what: string): T {
  if (value === null) throw new Error(`this cluster lacks ${what}`);
  return value;
}
