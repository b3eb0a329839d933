import { badRequest } from "../../base/input/checks.ts";
import { followBitnami } from "./bitnami.ts";
import { readConfigFile } from "./config-file.ts";
import { readFlags } from "./flags.ts";
import type { Given } from "./given-options.ts";
import { isAboutSecurity } from "./option.ts";
import { OPTIONS } from "./option-table.ts";
import { addVariables } from "./variables.ts";

/** The options that only synod has. They apply even with `--config-file`, since no file written for etcd has them. */
const OWN_OPTION = /^(root-password|memory-mib)/;

/** Reads flags, variables and file as etcd does. Throws `SYNOD_ERR_BAD_REQUEST`, also for a refused option. */
export function readOptions(args: readonly string[], env: NodeJS.ProcessEnv): Given {
  const direct = readFlags(args);
  if (direct.boolean("version") === true) return direct;
  addVariables(direct, env);
  followBitnami(direct, env);
  const path = direct.text("config-file");
  const given = path === undefined ? direct : replaceByFile(direct, path);
  applyTreatments(given);
  if (env["NOTIFY_SOCKET"] !== undefined) given.warnings.push("synod does not notify systemd. Use Type=exec.");
  return given;
}

/** As in etcd, `--config-file` replaces all flags and variables. Throws if that would drop a security option. */
function replaceByFile(direct: Given, path: string): Given {
  const given = readConfigFile(path);
  given.warnings.push(...direct.warnings);
  for (const [name, entry] of direct.entries) {
    const inFile = given.entries.get(name);
    if (name === "config-file" || inFile?.value === entry.value) continue;
    const dropped = `${entry.source} has no effect beside a configuration file.`;
    if (OWN_OPTION.test(name) && inFile === undefined) given.entries.set(name, entry);
    else if (isAboutSecurity(name)) throw badRequest(`${dropped} Move it into ${path}.`);
    else given.warnings.push(dropped);
  }
  return given;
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
