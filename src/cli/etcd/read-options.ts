import { badRequest } from "../../base/input/checks.ts";
import { findOption, Given, suggestion } from "./given.ts";
import { OPTIONS } from "./table.ts";

/** Reads flags and variables as etcd does. Throws `SYNOD_ERR_BAD_REQUEST`, also for a refused option. */
export function readOptions(args: readonly string[], env: NodeJS.ProcessEnv): Given {
  const given = readFlags(args);
  if (given.boolean("version") === true) return given;
  addVariables(given, env);
  applyTreatments(given);
  return given;
}

/** Go's syntax: one or two dashes, and a switch takes a value only after `=`. */
function readFlags(args: readonly string[]): Given {
  const given = new Given();
  const rest = [...args];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [, written, inline] = /^--?([^-=][^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    if (written === undefined)
      throw badRequest(`${JSON.stringify(word)} is not a valid flag. A switch takes its value as in --pre-vote=true.`);
    const name = findOption(written);
    if (name === undefined) throw badRequest(`The flag --${written} is unknown.${suggestion(written)}`);
    const text = inline ?? (OPTIONS[name].kind === "boolean" ? "true" : rest.shift());
    if (text === undefined) throw badRequest(`--${written} needs a value.`);
    given.set(name, text, `--${written}`);
  }
  return given;
}

function addVariables(given: Given, env: NodeJS.ProcessEnv): void {
  for (const [variable, text = ""] of Object.entries(env)) {
    if (!variable.startsWith("ETCD_") || text === "" || variable === "ETCD_VERSION") continue;
    const name = findOption(variable.slice("ETCD_".length).toLowerCase().replaceAll("_", "-"));
    if (name === undefined) given.warnings.push(`The variable ${variable} is unknown, and has no effect.`);
    else if (given.entries.has(name)) throw badRequest(`${variable} conflicts with --${name}. Remove one of them.`);
    else given.set(name, text, variable);
  }
}

/** Names all refused options at once, so that nobody has to find them by one start after another. */
function applyTreatments(given: Given): void {
  const refusals: string[] = [];
  for (const [name, { value, source }] of given.entries) {
    const { treatment, text, harmless } = OPTIONS[name];
    if (treatment === "needless") given.warnings.push(`${source} is needless, and has no effect. ${text}`);
    if (treatment === "refused" && !harmless.includes(String(value))) refusals.push(`${source} is refused. ${text}`);
  }
  if (refusals.length > 0) throw badRequest(refusals.join("\n"));
}
