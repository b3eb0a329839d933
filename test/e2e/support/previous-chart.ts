import { cp, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { CHART } from "../../harness/kubernetes/helm.ts";

/** The field of the spec that the previous chart's CRD lacks. */
export const NEW_FIELD = "restartedAt";

/** Copies the chart into `directory` without `NEW_FIELD`, so an upgrade must change the CRD before it can set it. */
export async function writePreviousChart(directory: string): Promise<void> {
  await cp(CHART, directory, { recursive: true });
  const file = join(directory, "crds/paxosclusters.yaml");
  const crd = await readFile(file, "utf8");
  const field = new RegExp(`^( +)${NEW_FIELD}:\\n(\\1 .*\\n)+`, "m");
  if (!field.test(crd)) throw new Error(`the CRD has no field ${NEW_FIELD}`);
  await writeFile(file, crd.replace(field, "").replace(/(app.kubernetes.io\/version:) .*/, "$1 0.0.1"));
}
