import { cp, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory, ROOT, run } from "../programs.ts";
import { chartFile, imageReference, type Plan } from "./plan.ts";
import { writeSbom } from "./sbom.ts";

/** Packs a copy of the chart whose defaults are the image and the runbooks of this release. */
export function buildChart(plan: Plan, output: string): Promise<void> {
  const { version, source } = plan;
  return inTemporaryDirectory(async (copy) => {
    await cp(join(ROOT, "helm", "synod"), copy, { recursive: true });
    // A YAML parser would drop the comments, which `helm show values` prints.
    const replace = async (name: string, line: string, replacement: string): Promise<void> => {
      const text = await readFile(join(copy, name), "utf8");
      if (!text.includes(`${line}\n`)) throw new Error(`helm/synod/${name} must have the line "${line.trim()}".`);
      await writeFile(join(copy, name), text.replaceAll(`${line}\n`, `${replacement}\n`));
    };
    await replace("Chart.yaml", `image: synod:${version}`, `image: ${imageReference(plan)}`);
    await replace("values.yaml", ' registry: ""', ` registry: "${plan.registry}"`);
    await replace("values.yaml", " repository: synod", ` repository: "${plan.imageName}"`);
    if (source !== null) {
      await replace("Chart.yaml", "type: application", `type: application\nhome: ${source}\nsources: ["${source}"]`);
      await replace("values.yaml", 'runbooksUrl: ""', `runbooksUrl: ${source}/blob/v${version}/docs/runbooks`);
    }
    await run("helm", ["package", copy, "--version", version, "--app-version", version, "--destination", output]);
    const file = join(output, chartFile(plan));
    await rename(join(output, `synod-${version}.tgz`), file);
    await writeSbom(`file:${file}`, "synod-chart", version, file);
  });
}
