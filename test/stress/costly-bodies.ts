import { LIMITS } from "../../src/base/limits.ts";

// Bodies that are just within the limits, and that take the most time to read.

const list = (length: number, make: (index: number) => string): string =>
  Array.from({ length }, (_, index) => make(index)).join();
const MAX_BYTES = LIMITS.transactionBodyBytes.value - 100;
const filled = (text: string): string => text.repeat(MAX_BYTES / text.length);

/** JSON with about this many values, around a list or a string that the route reads. */
function costlyJson(values: number, inList: (items: string) => string, inString: (text: string) => string) {
  const longName = "n".repeat(MAX_BYTES / values - 20);
  return {
    "many fields": `{${list(values, (index) => `"f${index}":1`)}}`,
    "many long fields": `{${list(values, (index) => `"${longName}${index}":1`)}}`,
    "many escaped fields": `{${list(values, (index) => `"\\u0066${index}":1`)}}`,
    "many objects of different shapes": `{"x":[${list(values / 2, (index) => `{"f${index}":1}`)}]}`,
    "many numbers": `{"x":[${list(values, () => `1.${"1".repeat(longName.length)}`)}]}`,
    "deep lists": `{"x":${"[".repeat(values)}${"]".repeat(values)}}`,
    "many items": inList(list(values / 4, () => "ITEM")),
    "white space": `{${filled("\n")}}`,
    "one number": `{"x":${filled("1")}}`,
    "escaped quotes": inString(filled('\\"')),
    "escaped backslashes": inString(filled("\\\\")),
    "escaped line breaks": inString(filled("A\\n")),
    "wide characters": inString(filled("é").slice(MAX_BYTES / 2)),
  };
}

/** A valid transaction in which each of 448 puts must be compared with each of 448 deletes, all with long keys. */
function putsAndDeletes(): string {
  const key = (name: string): string => `"${"k".repeat(1_000)}${name}"`;
  const pair = (name: string): string =>
    `{"put":${key(`p${name}`)},"value":""},{"delete":{"prefix":${key(`d${name}`)}}}`;
  return `{"then":[${list(64, (outer) => `{"transaction":{"then":[${list(7, (inner) => pair(`${outer}.${inner}`))}]}}`)}]}`;
}

/** For `POST /v1/transactions`. A field counts twice: its colon, and its comma. */
export const HTTP_BODIES = {
  ...costlyJson(
    LIMITS.jsonParts.value / 2 - 8,
    (items) => `{"then":[${items.replaceAll("ITEM", '{"put":"a","value":"b"},{"get":"a"}')}]}`,
    (text) => `{"then":[{"put":"a","value":"${text}"}]}`,
  ),
  "many puts and deletes": putsAndDeletes(),
};

/** For `POST /v3/kv/txn`. */
export const GATEWAY_BODIES = {
  ...costlyJson(
    LIMITS.etcdFields.value - 8,
    (items) => `{"success":[${items.replaceAll("ITEM", '{"requestRange":{"limit":"1"}}')}]}`,
    (text) => `{"success":[{"request_put":{"key":"YQ==","value":"${text}"}}]}`,
  ),
  "many empty compares": `{"compare":[${list(LIMITS.etcdFields.value / 2 - 8, () => "{}")}]}`,
};
