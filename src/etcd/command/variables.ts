import { badRequest } from "../../base/input/checks.ts";
import { findOption, type Given, misspelledSecurity } from "./given-options.ts";

/**
 * `ETCD_…` variables that are not options. Kubernetes sets the first two kinds for each Service whose name begins with
 * etcd. Install scripts keep a release in ETCD_VERSION.
 */
const NO_OPTION = /_SERVICE_(HOST|PORT)|_PORT(_\d+_\w+)?$|^ETCD_(VERSION|UNSUPPORTED_ARCH)$/;

export function addVariables(given: Given, env: NodeJS.ProcessEnv): void {
  const unknown: string[] = [];
  for (const [variable, text = ""] of Object.entries(env)) {
    if (!variable.startsWith("ETCD_") || text === "") continue;
    const name = findOption(optionOf(variable));
    if (name === undefined || name === "version") unknown.push(variable);
    else if (!given.entries.has(name)) given.set(name, text, variable);
    else if (name !== "config-file")
      throw badRequest(`${variable} conflicts with ${given.entries.get(name)?.source}. Remove one of them.`);
  }
  for (const variable of unknown.filter((each) => !NO_OPTION.test(each))) {
    const meant = misspelledSecurity(optionOf(variable));
    if (meant !== undefined && !given.entries.has(meant))
      throw badRequest(`The variable ${variable} is unknown. Did you mean ${variableOf(meant)}?`);
    given.warnings.push(`The variable ${variable} is unknown, and has no effect.`);
  }
}

const optionOf = (variable: string): string => variable.slice("ETCD_".length).toLowerCase().replaceAll("_", "-");
const variableOf = (option: string): string => `ETCD_${option.toUpperCase().replaceAll("-", "_")}`;
