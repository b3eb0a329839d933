import { readFileSync } from "node:fs";
import { FAILSAFE_SCHEMA, load, loadAll, mergeTag, nullCoreTag, YAML11_SCHEMA } from "js-yaml";
import { decodeText } from "../../base/input/text-file.ts";
import { badRequest } from "../../base/input/checks.ts";
import { findOption, Given, misspelledSecurity, suggestion } from "./given-options.ts";
import { isAboutSecurity } from "./option.ts";
import { type OptionName, OPTIONS } from "./option-table.ts";

/** The sections of the file, and the flag for each key in them. */
const SECTIONS = new Map<string, (key: string) => string>([
  ["client-transport-security", (key) => key.replace(/^allowed-/, "client-cert-allowed-")],
  ["peer-transport-security", (key) => `peer-${key.replace(/^allowed-/, "cert-allowed-")}`],
  ["socket-options", (key) => `socket-${key}`],
  ["discovery-config", (key) => `discovery-${key.replace("username", "user")}`],
]);
/** Matches the nested sections of etcd's configuration file, such as `discovery-config.client.auth`. */
const SUBSECTION = /^discovery-config\.client(\.secure|\.auth)?$/;

/** Keeps each value as it was typed. The usual schemas would turn the name 01 into 1, and the directory 3.10 into 3.1. */
const AS_TYPED = FAILSAFE_SCHEMA.withTags(nullCoreTag, mergeTag);

/** The keys for root's password, which are read strictly. Skipping an empty password would leave the port open. */
const ROOT_PASSWORD = /^root-password/i;

/** Reads etcd's YAML file. etcd skips unknown keys. Here, one that may be about security is an error. */
export function readConfigFile(path: string): Given {
  const given = new Given();
  for (const [key, value] of entriesOf(parseYaml(path), path)) {
    const source = `${key} in ${path}`;
    const flagOf = SECTIONS.get(key);
    if (flagOf !== undefined) addSection(given, flagOf, value, key, path);
    else if (findOption(key) !== undefined || mayProtect(key, value)) add(given, key, value, source);
    else given.warnings.push(`${source} is unknown, and has no effect.`);
  }
  return given;
}

function addSection(given: Given, flagOf: (key: string) => string, section: unknown, name: string, path: string): void {
  for (const [key, value] of entriesOf(section, `${name} in ${path}`)) {
    if (SUBSECTION.test(`${name}.${key}`)) addSection(given, flagOf, value, `${name}.${key}`, path);
    else add(given, flagOf(key), value, `${name}.${key} in ${path}`);
  }
}

function mayProtect(key: string, value: unknown): boolean {
  return isMapping(value) || isAboutSecurity(key) || misspelledSecurity(key) !== undefined;
}

function parseYaml(path: string): unknown {
  try {
    // Indent closing brackets. etcd's sample file puts one in the same column as its key, which strict YAML refuses.
    const text = decodeText(readFileSync(path), "it").replaceAll(/^ *[\]}]/gm, " $&");
    const documents = loadAll(text, { schema: AS_TYPED }).filter((document) => document !== null);
    if (documents.length > 1) throw new Error("it has several YAML documents");
    return documents[0] ?? {};
  } catch (error) {
    // Show only the error's first line, because the others quote the file, which can hold a password.
    throw badRequest(
      `Cannot read the configuration file ${path}: ${(error as Error).message.replace(/\.?(\n.*)?$/s, "")}.`,
    );
  }
}

function isMapping(value: unknown): value is object {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Leaves out the keys without a value, of which etcd's sample file has many. */
function entriesOf(mapping: unknown, source: string): [string, unknown][] {
  if (!isMapping(mapping)) throw badRequest(`${source} must have keys with values.`);
  return Object.entries(mapping)
    .filter(([key, value]) => ROOT_PASSWORD.test(key) || (value !== null && value !== ""))
    .map(([key, value]) => [key.toLowerCase(), value]);
}

function add(given: Given, flag: string, value: unknown, source: string): void {
  const name = findOption(flag);
  if (name === undefined || name === "config-file") throw badRequest(`${source} is unknown.${suggestion(flag)}`);
  if (ROOT_PASSWORD.test(name) && typeof value !== "string") throw badRequest(`${source} must be a text in quotes.`);
  if ([value].flat().some((item) => typeof item === "object")) throw badRequest(`${source} must be a value or a list.`);
  const earlier = given.entries.get(name);
  given.set(name, asFlagValue(name, value), source);
  if (earlier !== undefined && earlier.value !== given.entries.get(name)?.value)
    throw badRequest(`${source} conflicts with ${earlier.source}. Remove one of them.`);
}

function asFlagValue(name: OptionName, value: unknown): string {
  const { kind } = OPTIONS[name];
  const text = String(value);
  if (kind === "text" || typeof kind !== "string" || !/^[\w.+-]*\w$/.test(text)) return text;
  // etcd reads YAML 1.1, in which "yes" and "off" are booleans, and a duration without a unit is in nanoseconds.
  const typed = load(text, { schema: YAML11_SCHEMA });
  return kind === "duration" && typeof typed === "number" ? `${typed}ns` : String(typed);
}
