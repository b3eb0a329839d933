import { bullets, code, restOfPage } from "./markdown.ts";

interface Schema {
  readonly $ref?: string;
  readonly type?: string;
  readonly description?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
}

interface Body {
  readonly description?: string;
  readonly content?: Readonly<Record<string, { readonly schema?: Schema }>>;
}

interface Operation {
  readonly "x-internal"?: boolean;
  readonly summary: string;
  readonly description: string;
  readonly parameters?: readonly { name: string; in: string; description?: string; schema: Schema }[];
  readonly requestBody?: Body;
  readonly responses: Readonly<Record<string, Body>>;
}

/** The parts of an OpenAPI document that the page shows. */
interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

const INTRODUCTION = `A field with \`?\` is optional. Every route can fail with an [ErrorBody](#errorbody).
This list leaves out the [internal routes](./stability.md#internal).`;

export function routesReference({ paths, components }: Document): Promise<string> {
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods)
      .filter(([, operation]) => !operation["x-internal"])
      .flatMap(([method, operation]) => sectionOf(`${method.toUpperCase()} ${path}`, operation)),
  );
  const types = Object.entries(components.schemas).flatMap(([name, schema]) => [
    `### ${name}`,
    `Type: ${describe(schema)}`,
  ]);
  return restOfPage("docs/reference/http-api.md", "the routes in src/server/http", [
    "## Routes",
    INTRODUCTION,
    ...routes,
    "## Types",
    ...types,
  ]);
}

function sectionOf(
  route: string,
  { summary, description, parameters = [], requestBody, responses }: Operation,
): string[] {
  const successes = Object.entries(responses).filter(([status]) => !status.endsWith("XX"));
  return [
    `### ${code(route)}`,
    `${summary}. ${description}`,
    bullets(parameters.map((each) => `${code(each.name)} (${each.in}): ${describe({ ...each.schema, ...each })}`)),
    requestBody === undefined ? "" : `**Body:** ${bodyOf(requestBody)}`,
    ...successes.map(([status, response]) => `**Response ${status}:** ${bodyOf(response)}`),
  ];
}

function bodyOf({ description = "", content = {} }: Body): string {
  const forms = Object.entries(content).map(([type, { schema = {} }]) => {
    if (type === "application/json") return describe(schema);
    return schema.$ref === undefined ? code(type) : `${code(type)} of ${typeOf(schema)}`;
  });
  return `${description === "Done." ? "" : description} ${forms.join(" or ")}`;
}

/** The type and the meaning, and below them a list of the fields. */
function describe(schema: Schema): string {
  return `${typeOf(schema)}${schema.description === undefined ? "" : `. ${schema.description}`}\n${fieldsOf(schema)}`.trim();
}

function fieldsOf({ items, anyOf, oneOf, properties, required = [] }: Schema): string {
  if (items !== undefined) return fieldsOf(items);
  if (properties !== undefined) {
    const nameOf = (name: string): string => code(required.includes(name) ? name : `${name}?`);
    return bullets(Object.entries(properties).map(([name, field]) => `${nameOf(name)}: ${describe(field)}`));
  }
  const forms = (anyOf ?? oneOf ?? []).map(fieldsOf).filter((form) => form !== "");
  if (forms.length < 2) return forms.join("");
  // A form without nested fields or sentences fits on one line.
  const compact = (form: string): string =>
    /\n |\.$/m.test(form) ? `\n${form}` : form.slice(1).replaceAll("\n- ", "; ");
  return bullets(forms.map((form, index) => `${index === 0 ? "Either" : "Or"}${compact(form)}`));
}

function typeOf(schema: Schema): string {
  const { $ref, items, type, minimum = 0, maximum = Number.MAX_SAFE_INTEGER } = schema;
  const name = $ref?.split("/").at(-1);
  if (name !== undefined) return `[${name}](#${name.toLowerCase()})`;
  const values = "const" in schema ? [schema.const] : schema.enum;
  if (values !== undefined) return values.map((value) => code(String(value))).join(" or ");
  if (items !== undefined) return `list of ${typeOf(items)}`;
  if (type === undefined) return [...new Set((schema.anyOf ?? schema.oneOf)?.map(typeOf) ?? ["any"])].join(" or ");
  return maximum < Number.MAX_SAFE_INTEGER ? `${type} from ${minimum} to ${maximum}` : type;
}
