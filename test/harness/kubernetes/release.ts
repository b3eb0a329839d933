import { ControllerUnderTest } from "./controller-under-test.ts";
import { CHART, helm, imageValues, KUBE_VERSION } from "./helm.ts";
import { IMAGE } from "./images.ts";
import { kubectl } from "./kubectl.ts";
import { PaxosUnderTest } from "./paxos-under-test.ts";
import type { Place } from "./place.ts";

export interface ReleaseOptions {
  /** Default "synod". */
  readonly name?: string;
  /** Default: the image under test. */
  readonly image?: string;
  /** Directory of the chart. Default: the repository's chart. */
  readonly chart?: string;
  readonly values?: Readonly<Record<string, unknown>>;
  /** Extra options for `helm install`. */
  readonly options?: readonly string[];
}

/** One release of the chart, with its controller and its cluster. */
export class Release {
  readonly name: string;
  readonly place: Place;
  readonly cluster: PaxosUnderTest;
  readonly controller: ControllerUnderTest;
  readonly image: string;

  private constructor(place: Place, name: string, image: string) {
    this.place = place;
    this.name = name;
    this.image = image;
    // As in the chart: the release name, with `-synod` appended unless it contains `synod`.
    const fullName = name.includes("synod") ? name : `${name}-synod`;
    this.cluster = new PaxosUnderTest(place.api, place.view, place.namespace, fullName);
    this.controller = new ControllerUnderTest(place.view, place.namespace, name);
  }

  /** Runs `helm install`, and waits for the roll-out. */
  static async install(
    place: Place,
    { name = "synod", image = IMAGE, chart = CHART, values = {}, options = [] }: ReleaseOptions = {},
  ): Promise<Release> {
    await helm(["install", name, chart, "-n", place.namespace, ...options], { ...imageValues(image), ...values });
    const release = new Release(place, name, image);
    await release.#untilRolledOut();
    return release;
  }

  /** Runs `helm template … | kubectl apply`. It does not wait, and Helm knows no such release. */
  static async apply(place: Place, values: object = {}): Promise<Release> {
    const args = ["template", "synod", CHART, "-n", place.namespace, "--kube-version", KUBE_VERSION, "--skip-tests"];
    const input = await helm(args, { ...imageValues(IMAGE), ...values });
    await kubectl(["apply", "--server-side", "-f", "-"], { input });
    return new Release(place, "synod", IMAGE);
  }

  async upgrade(values: Readonly<Record<string, unknown>>, chart = CHART): Promise<void> {
    await helm(["upgrade", this.name, chart, "-n", this.place.namespace], { ...imageValues(this.image), ...values });
    await this.#untilRolledOut();
  }

  async #untilRolledOut(): Promise<void> {
    const cluster = (
      await this.place.kubectl("get", "synod", this.cluster.name, "--ignore-not-found", "-oname")
    ).trim();
    if (cluster !== "")
      await this.place.kubectl("wait", "--for=condition=Reconciling=false", cluster, "--timeout=240s");
  }

  async rollback(): Promise<void> {
    await helm(["rollback", this.name, "-n", this.place.namespace]);
  }

  async uninstall(): Promise<void> {
    await helm(["uninstall", this.name, "-n", this.place.namespace]);
  }
}
