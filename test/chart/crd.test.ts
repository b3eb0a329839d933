import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { describe, expect, it } from "vitest";
import { DEFINITION } from "../../tools/k8s/crd/definition.ts";
import { crdFiles } from "../../tools/k8s/crd/files.ts";
import type { Rule } from "../../src/controller/resource/schema.ts";
import { ROOT } from "./helm.ts";

interface Schema {
  readonly description?: string;
  readonly nullable?: boolean;
  readonly pattern?: string;
  readonly additionalProperties?: Schema;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly "x-kubernetes-validations"?: readonly Rule[];
}

it.each([...(await crdFiles())])("%s is up to date; run `npm run generate k8s` if not", (path, content) => {
  expect(readFileSync(join(ROOT, path), "utf8")).toBe(content);
});

describe("the PaxosCluster CRD", () => {
  const schema: Schema = DEFINITION.versions[0]?.schema.openAPIV3Schema ?? {};
  const at = (...path: string[]): Schema => path.reduce((part: Schema, name) => part.properties?.[name] ?? {}, schema);

  it("keeps everything in an access rule that Kubernetes would drop, because the rule would then grant more", () => {
    const rule = at("spec", "security", "access").items;
    expect(rule).toMatchObject({ "x-kubernetes-preserve-unknown-fields": true });
    const optional = Object.entries(rule?.properties ?? {}).filter(([name]) => !rule?.required?.includes(name));
    expect(optional.filter(([, field]) => field.nullable !== true)).toEqual([]);
  });

  it("has a value in the chart for every field of the spec", () => {
    const values = load(readFileSync(join(ROOT, "helm/synod/values.yaml"), "utf8")) as { cluster: object };
    const others = Object.keys(at("spec").properties ?? {}).filter((name) => !(name in values.cluster));
    expect(others.sort()).toEqual(["commonAnnotations", "commonLabels", "imagePullPolicy", "imagePullSecrets"]);
  });

  it("describes every field", () => {
    const undescribed: string[] = [];
    const look = (part: Schema, path: string): void => {
      for (const [name, inner] of Object.entries(part.properties ?? {})) {
        const place = `${path}.${name}`;
        if (inner.description === undefined && place !== ".metadata") undescribed.push(place);
        look(inner, place);
        look(inner.items ?? {}, `${place}[]`);
      }
    };
    look(schema, "");
    expect(undescribed).toEqual([]);
  });

  it("requires only the image, and keeps volumes by default", () => {
    expect(at("spec").required).toEqual(["image"]);
    expect(at("spec", "storage")).toMatchObject({
      default: {},
      properties: { whenScaled: { default: "Retain" }, whenDeleted: { default: "Retain" } },
    });
  });

  it("accepts only valid image names and pod labels", () => {
    const takes = (pattern: string | undefined, text: string): boolean => new RegExp(pattern ?? "", "u").test(text);
    expect(
      ["synod:1", "registry.example:5000/a/synod@sha256:0", "a b", "a\n", " "].map((image) =>
        takes(at("spec", "image").pattern, image),
      ),
    ).toEqual([true, true, false, false, false]);
    const labels = at("spec", "podLabels");
    expect(
      ["", "a", "A_b.1-c", "a b", "-a", "a."].map((value) => takes(labels.additionalProperties?.pattern, value)),
    ).toEqual([true, true, true, false, false, false]);
    const [, key] = labels["x-kubernetes-validations"] ?? [];
    const pattern = /key\.matches\('([^']+)'\)/.exec(key?.rule ?? "")?.[1];
    expect(
      ["a", "example.org/Cost_Center.1", "b".repeat(63), "a b", "A.b/c", "/c", "a/b/c", "b".repeat(64)].map((name) =>
        takes(pattern, name),
      ),
    ).toEqual([true, true, true, false, false, false, false, false]);
  });
});
