/**
 * A JSON Schema. A nested schema may be given as a `Check` (see checks.ts). The OpenAPI document lists a schema with a
 * `title` only once, under that name.
 */
export type Schema = Readonly<Record<string, unknown>>;

/** The schema of an object that has the `required` fields, and no fields other than `properties`. */
export function objectSchema(properties: object, required: readonly string[] = Object.keys(properties)): Schema {
  return { type: "object", properties, ...(required.length > 0 && { required }), additionalProperties: false };
}

/** Refers to the schema with this title. Only a schema that contains itself needs this. */
export function reference(title: string): Schema {
  return { $ref: `#/components/schemas/${title}` };
}
