import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { CHART, HAS_HELM, ROOT, run } from "../chart/helm.ts";

const IGNORED = new Set(["node_modules", "dist", ".git"]);

function files(pattern: string): string[] {
  return globSync(pattern, { cwd: ROOT, exclude: (path) => IGNORED.has(path.split("/").at(-1) ?? "") });
}

function read(pattern: string): string {
  return files(pattern)
    .map((path) => readFileSync(join(ROOT, path), "utf8"))
    .join("\n")
    .replaceAll(/\\\n\s*/g, " ")
    .replaceAll(/\{\{.*?\}\}/g, "X");
}

/** Kubernetes' own resources, by the names that the documentation uses. */
const BUILT_IN = new Set([
  "node",
  "pod",
  "pods",
  "pv",
  "pvc",
  "secret",
  "configmap",
  "crd",
  "deployment",
  "statefulset",
  "lease",
  "events",
  "limitrange",
  "job",
  "cronjob",
]);

/** The resource of a kubectl command: the first word after the verb that is neither an option nor its value. */
const RESOURCE =
  /kubectl (?:--?[a-z-]+[= ][^\s`]+ )*(?:get|describe|delete|patch|scale|edit|explain|label|wait) (?:-[a-z] [^\s`]+ |--[^\s`]+ )*([a-z][a-z.]*)/g;

describe("commands in the documentation", () => {
  it("call the PaxosCluster by a name that no other operator has", () => {
    const text = ["**/*.md", "helm/**/NOTES.txt", "src/**/*.ts"].map(read).join("\n");
    const own = [...text.matchAll(RESOURCE)].map(([, name = ""]) => name).filter((name) => !BUILT_IN.has(name));
    expect(own.length).toBeGreaterThan(20);
    // `synod.spec` is for kubectl explain.
    expect([...new Set(own)].filter((name) => !/^(synod(\.spec.*)?|paxosclusters\.synod\.dev)$/.test(name))).toEqual(
      [],
    );
  });

  it.skipIf(!HAS_HELM)("set values that the chart has (needs helm)", () => {
    const commands = read("**/*.md").matchAll(
      /helm (?:install|upgrade|template)(?: --install)? \S+ \.\/helm\/synod((?:'[^']*'|[^\n|#'])*)/g,
    );
    const options = [...commands].map(([, text = ""]) => text.match(/--set(-string|-json)? ('[^']*'|\S+)/g) ?? []);
    const settings = options.filter((list) => list.length > 0);
    expect(settings.length).toBeGreaterThan(5);
    for (const list of settings) {
      const set = list.flatMap((setting) => setting.replaceAll(/['$]/g, "").split(/ (.*)/s, 2));
      const { ok, errors } = run("helm", ["template", "synod", CHART, "--kube-version", "1.34.0", ...set]);
      expect([set, ok, errors]).toEqual([set, true, ""]);
    }
  });
});
