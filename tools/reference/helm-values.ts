import { readFileSync } from "node:fs";
import { join } from "node:path";
import { dump, load } from "js-yaml";
import { spec } from "../../src/controller/resource/spec.ts";
import { ROOT } from "../programs.ts";
import { bullets, code, page, prose } from "./markdown.ts";

interface Value {
  readonly path: readonly string[];
  readonly comment: string;
  /** Its default as YAML, or empty for a group of values. */
  readonly preset: string;
}

/**
 * A key, with the comment above it, the items of its list, and a commented example below it. YAML parsers drop
 * comments.
 */
const ENTRY = /^((?: *#.*\n)*)( *)(\w+):(.*(?:\n +- .*)*)((?:\n\2 +#.*)+(?=\n\n))?/gm;

export function valuesReference(): Promise<string> {
  const yaml = readFileSync(join(ROOT, "helm/synod/values.yaml"), "utf8");
  const groups = Map.groupBy(valuesIn(yaml), ({ path, preset }) => (path.length > 1 || preset === "" ? path[0] : ""));
  const sections = [...groups].flatMap(([name = "", values]) =>
    name === ""
      ? ["## General", bullets(values.map(itemOf))]
      : [`## ${code(name)}`, values[0]?.comment ?? "", bullets(values.slice(1).map(itemOf))],
  );
  return page("Helm values", "helm/synod/values.yaml", [
    textOf(yaml.split("\n\n", 1).join("")),
    "[The chart's guide](../../helm/synod/README.md) shows how to install it. A value without a description works as in Kubernetes.",
    ...sections,
  ]);
}

function valuesIn(yaml: string): Value[] {
  let path: string[] = [];
  return [...yaml.matchAll(ENTRY)].map(([, comment = "", indent = "", name = "", preset = "", example]) => {
    path = [...path.slice(0, indent.length / 2), name];
    const yamlText = example && dump(load(example.replaceAll("# ", "")), { flowLevel: 0 }).trim();
    return { path, comment: textOf(comment) + (yamlText ? ` Example: ${code(yamlText)}.` : ""), preset: preset.trim() };
  });
}

/** An example in brackets becomes code. It also ends its sentence if it ends its line. */
function textOf(comment: string): string {
  const text = comment.replaceAll(/^ *# ?/gm, "").replaceAll(/"\{\{.*?"|[[{].*?[\]}](?=$|\. )/gm, code);
  return prose(text.replaceAll(/(?<=[\]}]`)$/gm, ".")).trim();
}

function itemOf({ path, comment, preset }: Value): string {
  if (preset === "" && comment === "") return "";
  const [group, field = ""] = path;
  const name = code(path.join("."));
  const isField = group === "cluster" && field in (spec.properties ?? {});
  const title = isField ? `[${name}](./paxoscluster.md#spec${field.toLowerCase()})` : name;
  const presets = preset.split("\n").map((item) => code(item.replace(/^ *- /, "")));
  return `${title}${preset === "" ? "" : ` (default ${presets.join(", ")})`}${comment === "" ? "" : `: ${comment}`}`;
}
