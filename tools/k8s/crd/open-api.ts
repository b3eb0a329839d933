import type { Fields, Schema } from "../../../src/controller/resource/schema.ts";
import { kubernetesType } from "./kubernetes-types.ts";

/** Long texts span several lines in the source. */
export const oneLine = (text: string): string => text.replaceAll(/\s*\n\s*/g, " ");

export const mustBeSet = (field: Schema): boolean => field.required === true && field.default === undefined;

/** The schema as a CRD spells it. Throws if it names an unknown type of Kubernetes. */
export function openApi({ kubernetes, ...schema }: Schema): object {
  if (kubernetes !== undefined) return openApi({ ...kubernetesType(`V1${kubernetes}`), ...schema });
  const { description, properties, additionalProperties, items, key, rules, required: _, ...keywords } = schema;
  const validations = rules?.map((one) => ({ ...one, rule: oneLine(one.rule), message: oneLine(one.message) }));
  return {
    ...(description && { description: oneLine(description) }),
    ...(items && { "x-kubernetes-list-type": key === undefined ? "atomic" : "map" }),
    ...(key && { "x-kubernetes-list-map-keys": [key] }),
    ...keywords,
    ...(validations && { "x-kubernetes-validations": validations }),
    ...(items && { items: openApi(items) }),
    ...(additionalProperties && { additionalProperties: openApi(additionalProperties) }),
    ...(properties && convertFields(properties, openApi)),
  };
}

/** The keywords `required` and `properties` of an object with these fields. */
export function convertFields(fields: Fields, convert: (field: Schema) => object): object {
  const entries = Object.entries(fields);
  const required = entries.filter(([, field]) => mustBeSet(field)).map(([name]) => name);
  return {
    ...(required.length > 0 && { required }),
    properties: Object.fromEntries(entries.map(([name, field]) => [name, convert(field)])),
  };
}
