import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { expect, it } from "vitest";
import { ROOT } from "../harness/paths.ts";

const read = (file: string) => load(readFileSync(join(ROOT, file), "utf8")) as Record<string, object>;

// pnpm fails on a script that is neither allowed nor denied.
it("npm and pnpm are told about the install script of every package", () => {
  const { packages } = JSON.parse(readFileSync(join(ROOT, "package-lock.json"), "utf8")) as {
    packages: Record<string, { hasInstallScript?: boolean }>;
  };
  const withScripts = Object.entries(packages)
    .filter(([path, { hasInstallScript }]) => path !== "" && hasInstallScript)
    .map(([path]) => path.replace(/.*node_modules\//, ""));
  const { allowScripts = {} } = read("package.json");
  expect(Object.keys(allowScripts).toSorted()).toEqual([...new Set(withScripts)].toSorted());
  expect(read("pnpm-workspace.yaml")["allowBuilds"]).toEqual(allowScripts);
});
