import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { renderKustomizations } from "../../tools/k8s/render.ts";
import { HAS_HELM, ROOT, run } from "./helm.ts";

const DIRECTORIES = ["operator", "cluster"];
const HAS_KUBECTL = run("kubectl", ["version", "--client"]).ok;

describe("the files for kubectl apply -k", () => {
  it.skipIf(!HAS_HELM)("match what the chart renders; run `npm run generate k8s` if not (needs helm)", () => {
    const files = DIRECTORIES.flatMap((directory) =>
      readdirSync(join(ROOT, "k8s", directory)).map((name) => `${directory}/${name}`),
    );
    const written = new Map(files.map((path) => [path, readFileSync(join(ROOT, "k8s", path), "utf8")]));
    expect(Object.fromEntries(written)).toEqual(Object.fromEntries(renderKustomizations()));
  });

  it.skipIf(!HAS_KUBECTL).each(DIRECTORIES)("build: %s (needs kubectl)", (directory) => {
    expect(run("kubectl", ["kustomize", join(ROOT, "k8s", directory)])).toMatchObject({
      ok: true,
      output: expect.stringContaining("kind: "),
    });
  });

  it("do not mention Helm", () => {
    for (const directory of DIRECTORIES) {
      for (const name of readdirSync(join(ROOT, "k8s", directory))) {
        expect([name, /helm/i.test(readFileSync(join(ROOT, "k8s", directory, name), "utf8"))]).toEqual([name, false]);
      }
    }
  });
});
