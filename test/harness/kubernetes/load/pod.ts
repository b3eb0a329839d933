import { join } from "node:path";
import type { V1ConfigMap, V1Pod } from "@kubernetes/client-node";
import { build, type Rolldown } from "vite";
import { IMAGE } from "../images.ts";
import { CONTROL_PORT, type LoadSettings } from "./settings.ts";

/** Inside the package's directory, the program can import `synod`. */
const MOUNT = "/opt/synod/e2e";

/** The program as a ConfigMap, because the published image contains no test code. */
export async function loadProgram(
  name: string,
  namespace: string,
  input = join(import.meta.dirname, "main.ts"),
): Promise<V1ConfigMap> {
  const rolldownOptions = { input, external: ["synod"] };
  const { output } = (await build({
    configFile: false,
    logLevel: "error",
    build: { ssr: true, target: "esnext", write: false, rolldownOptions },
  })) as Rolldown.RolldownOutput;
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data: { "load.mjs": output[0].code } };
}

/** A pod that runs the program with the published image. */
export function loadPod(
  name: string,
  namespace: string,
  cpu: string,
  settings: LoadSettings,
  nodeName?: string,
): V1Pod {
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
          command: ["node", `${MOUNT}/load.mjs`],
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
      volumes: [{ name: "program", configMap: { name } }],
    },
  };
}
