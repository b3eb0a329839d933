import { readFileSync } from "node:fs";
import { join, relative } from "node:path";
import type { V1ConfigMap, V1Pod } from "@kubernetes/client-node";
import { IMAGE } from "../support/images.ts";
import { REPOSITORY } from "../support/repository.ts";
import { CONTROL_PORT, type LoadSettings } from "./settings.ts";

const MOUNT = "/e2e";

/** The program's files. They keep their paths from the repository, so that imports work in the pod. */
const FILES = [
  ...["main.ts", "worker.ts", "epochs.ts", "record.ts", "settings.ts"].map((name) => join(import.meta.dirname, name)),
  ...[
    "src/cli/chaos/operations.ts",
    "src/simulation/scenario/seeded-random.ts",
    "src/simulation/linearizability/last-seen.ts",
    "test/simulation/linearizability/now.ts",
  ].map((path) => join(REPOSITORY, path)),
].map((path) => relative(REPOSITORY, path));

/** Keys of a ConfigMap cannot contain slashes. */
const keyOf = (path: string): string => path.replaceAll("/", "__");

/** The program as a ConfigMap, because the published image contains no test code. */
export function loadProgram(name: string, namespace: string): V1ConfigMap {
  const files = FILES.map((path) => [keyOf(path), readFileSync(join(REPOSITORY, path), "utf8")] as const);
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name, namespace },
    data: { ...Object.fromEntries(files), "package.json": JSON.stringify({ type: "module" }) },
  };
}

/** A pod that runs the program with the published image. */
export function loadPod(
  name: string,
  namespace: string,
  cpu: string,
  settings: LoadSettings,
  nodeName?: string,
): V1Pod {
  const items = [...FILES.map((path) => ({ key: keyOf(path), path })), { key: "package.json", path: "package.json" }];
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace, labels: { "app.kubernetes.io/name": "synod-e2e-load" } },
    spec: {
      ...(nodeName === undefined ? {} : { nodeName }),
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      terminationGracePeriodSeconds: 1,
      restartPolicy: "Never",
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: "RuntimeDefault" } },
      containers: [
        {
          name: "load",
          image: IMAGE,
          imagePullPolicy: "IfNotPresent",
          command: ["node", `${MOUNT}/${relative(REPOSITORY, join(import.meta.dirname, "main.ts"))}`],
          env: [{ name: "LOAD", value: JSON.stringify(settings) }],
          ports: [{ containerPort: CONTROL_PORT }],
          readinessProbe: { httpGet: { path: "/time", port: CONTROL_PORT }, periodSeconds: 1 },
          // Without a CPU request, the clients would wait for the processor, and it would look as if the members were
          // slow.
          resources: { requests: { cpu, memory: "128Mi" } },
          securityContext: {
            allowPrivilegeEscalation: false,
            readOnlyRootFilesystem: true,
            capabilities: { drop: ["ALL"] },
          },
          volumeMounts: [{ name: "program", mountPath: MOUNT, readOnly: true }],
        },
      ],
      volumes: [{ name: "program", configMap: { name, items } }],
    },
  };
}
