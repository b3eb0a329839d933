import { GROUP, KIND, VERSION } from "../../../src/controller/resource/paxos-cluster.ts";
import type { Rule, Schema } from "../../../src/controller/resource/schema.ts";
import { spec } from "../../../src/controller/resource/spec.ts";
import { status } from "../../../src/controller/resource/status.ts";
import { NAME_RULES } from "./definition.ts";
import { mustBeSet, oneLine } from "./open-api.ts";

const INTRODUCTION = `<!-- Generated from src/controller/resource by \`npm run generate k8s\`. Do not edit. -->

# The ${KIND} resource

This page lists every field of a \`${KIND}\`. [Operating a cluster](../how-to/operations.md) shows how to use them.
Only the image is required:

\`\`\`yaml
apiVersion: ${GROUP}/${VERSION}
kind: ${KIND}
metadata:
  name: demo
spec:
  image: synod:VERSION
\`\`\`

Some fields have a type of Kubernetes, such as \`Affinity\`. \`kubectl explain synod.spec.affinity\` lists its parts.
`;

/** The reference page in Markdown, before the formatter wraps its lines. */
export function referencePage(): string {
  const firstPaths = new Map<object, string>();
  const sections = (path: string, schema: Schema): string[] => {
    const heading = `${"#".repeat(Math.min(4, path.split(".").length + 1))} \`${path}\``;
    const own = [heading, prose(schema.description ?? ""), bullets(factsOf(schema))];
    const { properties } = schema.items ?? schema;
    if (properties === undefined) return own;
    const first = firstPaths.get(properties);
    if (first !== undefined)
      return [...own, `It has the fields of [\`${first}\`](#${first.replaceAll(/\W/g, "").toLowerCase()}).`];
    firstPaths.set(properties, path);
    const parent = schema.items === undefined ? path : `${path}[]`;
    return [...own, ...Object.entries(properties).flatMap(([name, field]) => sections(`${parent}.${name}`, field))];
  };
  const name = ["## `metadata.name`", bullets(NAME_RULES.map(ruleText))];
  // The default of the status is a message, and nothing that a user sets.
  const fields = [...sections("spec", spec), ...sections("status", { ...status, default: undefined })];
  return [INTRODUCTION, ...name, ...fields].join("\n\n");
}

function factsOf(schema: Schema): string[] {
  const inner = schema.items ?? schema.additionalProperties ?? {};
  const facts = {
    Type: typeOf(schema) + (mustBeSet(schema) ? ", required" : ""),
    Default: schema.default === undefined ? "" : `\`${JSON.stringify(schema.default)}\``,
    Allowed: boundsOf(schema),
    "Each value": boundsOf(inner),
  };
  return [
    ...Object.entries(facts).flatMap(([label, text]) => (text === "" ? [] : [`${label}: ${text}`])),
    ...[...(schema.rules ?? []), ...(inner.rules ?? [])].map(ruleText),
  ];
}

function typeOf({ type, kubernetes, items, additionalProperties }: Schema): string {
  if (items !== undefined) return `list of ${typeOf(items)}`;
  if (additionalProperties !== undefined) return `map of ${typeOf(additionalProperties)}`;
  return kubernetes === undefined ? `\`${type}\`` : `Kubernetes' \`${kubernetes}\``;
}

function boundsOf(schema: Schema): string {
  const bounds = [
    schema.enum?.map((value) => `\`${value}\``).join(", "),
    range(schema.minimum, schema.maximum, ""),
    range(schema.minLength, schema.maxLength, " characters"),
    range(schema.minItems, schema.maxItems ?? schema.maxProperties, " entries"),
    schema.key && `each with a different \`${schema.key}\``,
    schema["x-kubernetes-list-type"] === "set" && "all different",
    schema.pattern && `matching \`${schema.pattern}\``,
  ];
  return bounds.filter(Boolean).join(", ");
}

function range(least: number | undefined, most: number | undefined, unit: string): string {
  if (most === undefined) return least === undefined ? "" : `at least ${least}${unit}`;
  return least === undefined ? `at most ${most}${unit}` : `${least} to ${most}${unit}`;
}

const prose = (text: string): string => oneLine(text).replaceAll("*", "\\*");
const ruleText = ({ message }: Rule): string => `Rule: ${prose(message)}.`;
const bullets = (lines: readonly string[]): string => lines.map((line) => `- ${line}`).join("\n");
