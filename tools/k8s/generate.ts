import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { ROOT } from "../programs.ts";
import { crdFiles } from "./crd/files.ts";
import { renderKustomizations } from "./render.ts";

// The chart includes the CRD, so the CRD comes first.
const crd = await crdFiles();
for (const [path, content] of crd) writeFileSync(join(ROOT, path), content);

// Deletes both directories first, so that objects which the chart no longer has disappear.
const files = renderKustomizations();
for (const directory of ["operator", "cluster"]) rmSync(join(ROOT, "k8s", directory), { recursive: true, force: true });
for (const [path, content] of files) {
  const file = join(ROOT, "k8s", path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, content);
}
process.stdout.write(`${crd.size + files.size} files\n`);
