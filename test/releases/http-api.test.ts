// Members, the controller and the command line call each other's HTTP routes across versions, also the internal routes.
// test/docs/reference.test.ts checks that docs/openapi.json describes the routes of this version.
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { CURRENT_OPENAPI_FILE, neighbouringVersions, openApiFile } from "../../tools/release/fixtures.ts";

/** Keywords that a later version may change: annotations, and bounds such as the longest key. */
const MAY_CHANGE = /^(openapi|x-internal|description|summary|pattern|(min|max)(imum|Length|Items))$/;

/**
 * Rewrites one value of an OpenAPI document for `toMatchObject`, which allows more entries in an object, but not in an
 * array. So a list that may grow becomes an object, and the list of required fields stays an array.
 */
function comparable(key: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null) return MAY_CHANGE.test(key) ? undefined : value;
  // A route that had no body must not begin to require one.
  if ("operationId" in value) return { requestBody: { required: false }, ...value };
  // A body is optional unless it says otherwise.
  if (key === "requestBody") return { required: false, ...value };
  // A schema without required fields gets an empty list, so that its first required field is a difference too.
  if (!Array.isArray(value)) return "properties" in value ? { required: [], ...value } : value;
  if (key === "required") return (value as string[]).toSorted();
  if (key === "parameters") return Object.fromEntries(value.map((item) => [`${item.in} ${item.name}`, item]));
  if (key === "enum") return Object.fromEntries(value.map((item) => [item, item]));
  // The alternatives of a `oneOf` have no names, so they are compared by position. Add a new one at the end.
  return key === "oneOf" ? Object.fromEntries(value.entries()) : value;
}

const readApi = (file: string) => JSON.parse(readFileSync(file, "utf8"), comparable);

it.each(neighbouringVersions())("the HTTP API keeps the routes, fields and values of version %s", (version) => {
  const saved = readApi(openApiFile(version));
  // Members of 0.2.0 always send `quotas`, although their document calls it optional.
  if (version === "0.2.0") {
    const { schema } = saved.paths["/v1/permissions"].get.responses[200].content["application/json"];
    schema.required = [...schema.required, "quotas"].toSorted();
  }
  expect(readApi(CURRENT_OPENAPI_FILE)).toMatchObject(saved);
});
