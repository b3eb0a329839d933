// A CRD cannot refer to the types of Kubernetes, so it repeats their fields. They come from the client library's models,
// which are generated from Kubernetes' OpenAPI document.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import {
  boolean,
  type Fields,
  list,
  map,
  object,
  type Schema,
  string,
} from "../../../src/controller/resource/schema.ts";

const require = createRequire(import.meta.url);
const MODELS = "@kubernetes/client-node/dist/gen/models";

const INT_OR_STRING: Schema = { "x-kubernetes-int-or-string": true, anyOf: [{ type: "integer" }, { type: "string" }] };
const QUANTITY = String.raw`^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$`;

/** The models call a quantity a string. */
const QUANTITIES = /^V1(ResourceRequirements\.(limits|requests)|ResourceFieldSelector\.divisor)$/;
/** Members run neither on Windows nor after an init container. Volumes have too many kinds to list. */
const LEFT_OUT = /\.(windowsOptions|fileKeyRef)$|^V1Volume\.(?!name$)/;
/** Keywords for the types and fields that match. The models have no bounds, and do not say how values merge. */
const KEYWORDS: readonly (readonly [RegExp, Schema])[] = [
  [/^V1\w+(Selector|SelectorTerm|EnvSource)$/, { "x-kubernetes-map-type": "atomic" }],
  [/^V1Volume$/, { "x-kubernetes-preserve-unknown-fields": true }],
  [/\.claims$/, { key: "name" }],
  [/\.weight$/, { minimum: 1, maximum: 100 }],
  [/\.(maxSkew|minDomains)$/, { minimum: 1 }],
  [/\.(runAsUser|runAsGroup|fsGroup)$/, { minimum: 0 }],
  [/^V1EnvVar\.name$/, { maxLength: 253 }],
  [/^V1Volume\.name$/, { maxLength: 63 }],
  [/\.mountPath$/, { maxLength: 1024 }],
];

interface Attribute {
  readonly name: string;
  readonly baseName: string;
  readonly type: string;
  readonly format: "int32" | "int64";
}

/** The schema of a model such as `V1Toleration`. Throws if there is no such model. */
export function kubernetesType(model: string): Schema {
  // Only the declarations have the descriptions, and say which fields are optional.
  const source = readFileSync(require.resolve(`${MODELS}/${model}.d.ts`), "utf8");
  const attributes: Attribute[] = require(`${MODELS}/${model}.js`)[model].attributeTypeMap;
  const fields = attributes.flatMap(({ name, baseName, type, format }) => {
    const path = `${model}.${baseName}`;
    if (LEFT_OUT.test(path)) return [];
    const required = source.includes(`'${name}':`) && { required: true };
    return [
      [
        baseName,
        { ...schemaOf(type, format, path), ...commentOn(`'${name}'`, source), ...required, ...keywordsOf(path) },
      ],
    ];
  });
  return { ...object("", Object.fromEntries(fields) as Fields), ...commentOn("export", source), ...keywordsOf(model) };
}

function schemaOf(type: string, format: Attribute["format"], path: string): Schema {
  const [, item, value] = /^Array<(.+)>$|^\{ \[key: string\]: (.+); \}$/.exec(type) ?? [];
  if (item !== undefined) return list("", { ...schemaOf(item, format, path), description: "" });
  if (value !== undefined) return map("", schemaOf(value, format, path));
  if (type === "string") return QUANTITIES.test(path) ? { ...INT_OR_STRING, pattern: QUANTITY } : string();
  if (type === "number") return { type: "integer", format };
  return type === "boolean" ? boolean() : kubernetesType(type);
}

const keywordsOf = (name: string): Schema | undefined => KEYWORDS.find(([pattern]) => pattern.test(name))?.[1];

/** The first two sentences of the comment above `declaration`, without links. More would bloat the CRD. */
function commentOn(declaration: string, source: string): Schema {
  const [, comment] = new RegExp(String.raw`\* (.+)\s+\*/\s+${declaration}`).exec(source) ?? [];
  const sentences = comment?.replaceAll(/\\(?=['"])| More info: \S+/g, "").split(/(?<=\.) +(?=[A-Z])/);
  return sentences === undefined ? {} : { description: sentences.slice(0, 2).join(" ") };
}
