import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { V1Container, V1Pod } from "@kubernetes/client-node";
import { type ClusterName, withCredentials } from "../support/client-pod.ts";
import { apply, kubectl } from "../support/kubectl.ts";
import { until } from "../support/until.ts";
import { acknowledgedEntries, problemOf, watchedEntries } from "./ledger.ts";

const PROGRAM = "holder";
const WATCHER = "ledger-watch";
const HOLDERS = ["holder-0", "holder-1", "holder-2"];
const START_BOUND_MS = 60_000;
const WATCH_BOUND_MS = 30_000;

export interface HoldersOptions {
  readonly namespace: string;
  readonly image: string;
  readonly cluster: ClusterName;
  /** `host:port` of members. */
  readonly endpoints: readonly string[];
}

/** Pods that compete for a lock and write under it, and one that watches what they write. */
export class Holders {
  readonly #namespace: string;

  private constructor(namespace: string) {
    this.#namespace = namespace;
  }

  /** Resolves when the watcher has seen the first writes. */
  static async start({ namespace, image, cluster, endpoints }: HoldersOptions): Promise<Holders> {
    const holders = new Holders(namespace);
    const env = [{ name: "SYNOD_ENDPOINT", value: endpoints.map((endpoint) => `https://${endpoint}`).join(",") }];
    const data = { "holder.ts": readFileSync(join(import.meta.dirname, "holder.ts"), "utf8") };
    await apply(
      { apiVersion: "v1", kind: "ConfigMap", metadata: { name: PROGRAM, namespace }, data },
      ...[
        pod(WATCHER, namespace, { image, env, args: ["watch", "ledger", "--from", "1"] }),
        ...HOLDERS.map((name) =>
          pod(name, namespace, { image, env, command: ["tini", "--", "node", "e2e/holder.ts"] }),
        ),
      ].map((each) => withCredentials(each, cluster)),
    );
    await until("the holders of the lock write", START_BOUND_MS, async () =>
      watchedEntries(await holders.#log(WATCHER)).length > 0 ? null : "there are no writes",
    );
    return holders;
  }

  /**
   * Resolves with a summary of what they did. Rejects if two of them wrote as holders at the same time, or if an
   * acknowledged write is lost.
   */
  async check(): Promise<string> {
    const logs = await Promise.all(HOLDERS.map((name) => this.#log(name)));
    const acknowledged = logs.flatMap(acknowledgedEntries);
    const latest = Math.max(...acknowledged.map(({ revision }) => revision));
    let ledger = watchedEntries("");
    await until("the watch has seen the latest write", WATCH_BOUND_MS, async () => {
      ledger = watchedEntries(await this.#log(WATCHER));
      const { revision = 0 } = ledger.at(-1) ?? {};
      return revision >= latest ? null : `it is at revision ${revision} of ${latest}`;
    });
    const problem = problemOf(ledger, acknowledged);
    if (problem !== null) throw new Error(`the lock failed: ${problem}`);
    const tenures = new Set(ledger.map(({ token }) => token)).size;
    const refused = logs.flatMap((log) => log.match(/^refused$/gm) ?? []).length;
    return `the lock changed hands ${tenures} times; ${acknowledged.length} writes under it, ${refused} refused as late`;
  }

  #log(name: string): Promise<string> {
    return kubectl(["-n", this.#namespace, "logs", name, "--tail=-1"]);
  }
}

function pod(name: string, namespace: string, container: Omit<V1Container, "name">): V1Pod {
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace, labels: { "app.kubernetes.io/name": "synod-e2e-holder" } },
    spec: {
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 1,
      restartPolicy: "Never",
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: "RuntimeDefault" } },
      containers: [
        {
          name: "main",
          imagePullPolicy: "IfNotPresent",
          resources: { requests: { cpu: "50m", memory: "96Mi" } },
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
          volumeMounts: [{ name: "program", mountPath: "/opt/synod/e2e", readOnly: true }],
          ...container,
        },
      ],
      volumes: [{ name: "program", configMap: { name: PROGRAM } }],
    },
  };
}
