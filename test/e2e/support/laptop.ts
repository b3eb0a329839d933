import { cpSync, readFileSync, unlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { CHART } from "../../harness/kubernetes/helm.ts";
import { PREFIX } from "../../harness/kubernetes/images.ts";
import { kubectl } from "../../harness/kubernetes/kubectl.ts";
import { DEMO_IMAGES } from "./demo-images.ts";
import { Terminal } from "./terminal.ts";

export const firstNode = (): Promise<string> => kubectl(["get", "nodes", "-ojsonpath={.items[0].metadata.name}"]);

/** A terminal whose chart has other defaults: one node, one storage class, and the images under test. */
export async function openLaptop(namespace: string, storageClassName: string, helm = "helm"): Promise<Terminal> {
  const terminal = await Terminal.open(namespace, helm);
  unlinkSync(join(terminal.directory, "helm"));
  cpSync(CHART, join(terminal.directory, "helm/synod"), { recursive: true });
  const file = join(terminal.directory, "helm/synod/values.yaml");
  const values = JSON.parse(JSON.stringify(load(readFileSync(file, "utf8"))));
  values.image.tag = PREFIX;
  values.cluster.storage.storageClassName = storageClassName;
  values.cluster.nodeSelector = values.controller.nodeSelector = { "kubernetes.io/hostname": await firstNode() };
  for (const [part, image] of Object.entries(DEMO_IMAGES)) values.demo[part].image = image;
  writeFileSync(file, JSON.stringify(values));
  return terminal;
}
