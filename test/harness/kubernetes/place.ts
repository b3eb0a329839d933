import { randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { HISTORY_DIRECTORY } from "../paths.ts";
import { Api } from "./api.ts";
import { PREFIX } from "./images.ts";
import { apply, kubectl } from "./kubectl.ts";
import { run } from "./run-command.ts";
import { View } from "./view.ts";

/** If set, the namespaces of failed tests are kept for inspection. */
const KEEP = process.env["SYNOD_E2E_KEEP"] !== undefined;

/** The namespace of one test file. It allows only pods that meet the restricted Pod Security Standard. */
export class Place {
  readonly api = new Api();
  readonly namespace: string;
  readonly view: View;

  private constructor(namespace: string) {
    this.namespace = namespace;
    this.view = new View(this.api, namespace);
  }

  static async make(name: string): Promise<Place> {
    const namespace = `${PREFIX}-${name}-${randomBytes(3).toString("hex")}`;
    const place = new Place(namespace);
    await place.create();
    return place;
  }

  /** Creates the namespace, also after a test has deleted it. */
  async create(): Promise<void> {
    const { namespace } = this;
    await apply({
      apiVersion: "v1",
      kind: "Namespace",
      metadata: {
        name: namespace,
        labels: {
          "pod-security.kubernetes.io/enforce": "restricted",
          "pod-security.kubernetes.io/enforce-version": "latest",
        },
      },
    });
    // On a busy node, a container without a request gets almost no CPU time.
    const spec = { limits: [{ type: "Container", defaultRequest: { cpu: "50m" } }] };
    await apply({ apiVersion: "v1", kind: "LimitRange", metadata: { name: "e2e", namespace }, spec });
  }

  kubectl(...args: readonly string[]): Promise<string> {
    return kubectl(["-n", this.namespace, ...args], { timeoutMs: 300_000 });
  }

  /** Saves objects, events and logs for later analysis. Resolves with the file's path. */
  async keepEvidence(): Promise<string> {
    mkdirSync(HISTORY_DIRECTORY, { recursive: true });
    const path = join(HISTORY_DIRECTORY, `${this.namespace}-${new Date().toISOString().replaceAll(/[:.]/g, "-")}.txt`);
    const questions = [
      ["get", "paxosclusters.synod.dev,pods,statefulsets,pvc,services,configmaps,leases,jobs", "-o", "wide"],
      ["get", "paxosclusters.synod.dev,configmaps", "-o", "yaml"],
      ["get", "events", "--sort-by=.lastTimestamp"],
      ["describe", "pods"],
    ];
    const answers = await Promise.all(
      questions.map((question) => this.kubectl(...question).catch((error: Error) => error.message)),
    );
    const names = this.view.pods.all.map(({ metadata }) => metadata?.name ?? "");
    const logs = await Promise.all(
      names.flatMap((name) =>
        [[], ["--previous"]].map(
          async (which) =>
            `==== ${name} ${which.join("")}\n${await this.kubectl("logs", name, "--tail=400", ...which).catch(() => "")}`,
        ),
      ),
    );
    writeFileSync(path, [...answers, ...logs].join("\n"));
    return path;
  }

  /** Deletes the namespace and everything in it, but does not wait until it is gone. */
  async remove(failed: boolean): Promise<void> {
    await this.view.stop();
    this.api.close();
    if (failed && KEEP) return;
    const releases = JSON.parse(
      await run("helm", ["list", "-n", this.namespace, "-q", "-o", "json"]),
    ) as readonly string[];
    for (const release of releases) await run("helm", ["uninstall", "-n", this.namespace, release]);
    await kubectl(["delete", "namespace", this.namespace, "--wait=false"]);
  }
}
