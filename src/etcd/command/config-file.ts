import { readFileSync } from "node:fs";
import { loadAll } from "js-yaml";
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

/**
 * The keys for root's password, which are read strictly. Skipping an empty password would leave the port open, and YAML
 * would turn the password 1.10 into 1.1.
 */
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
    const text = readFileSync(path, "utf8").replaceAll(/^ *[\]}]/gm, " $&");
    const documents = loadAll(text).filter((document) => document !== null);
    if (documents.length > 1) throw new Error("it has several YAML documents");
    return documents[0] ?? {};
  } catch (error) {
    // Show only the error's first line, because the others quote the file, which can hold a password.
    throw badRequest(`Cannot read the configuration file ${path}: ${(error as Error).message.split("\n")[0]}.`);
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
  if (kind === "duration" && typeof value === "number") return `${text}ns`;
  // Accept words such as "yes" and "off" as booleans, because etcd reads YAML 1.1, which allows them.
  return kind === "boolean" ? text.replace(/^(y|yes|on)$/i, "true").replace(/^(n|no|off)$/i, "false") : text;
}
