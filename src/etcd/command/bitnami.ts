import { existsSync } from "node:fs";
import { badRequest } from "../../base/input/checks.ts";
import type { Given } from "./given-options.ts";

/** Our image for etcd has this directory, and Compose files for Bitnami's image mount their volume on it. */
const VOLUME = "/bitnami/etcd";
const CONFIG_FILE = "/opt/bitnami/etcd/conf/etcd.yaml";
const YES = /^(1|yes|true)$/i;

/**
 * Applies the rules of the start script in Bitnami's etcd image, whose users give no command. We recognize those users
 * by a root password or ALLOW_NONE_AUTHENTICATION, because that script demands one of the two.
 */
export function followBitnami(given: Given, env: NodeJS.ProcessEnv): void {
  for (const variable of ["ETCD_START_FROM_SNAPSHOT", "ETCD_DISASTER_RECOVERY"])
    if (YES.test(env[variable] ?? ""))
      throw badRequest(`${variable} is refused. Restore a snapshot with synod import.`);
  const allowNone = env["ALLOW_NONE_AUTHENTICATION"] ?? "";
  const hasPassword = [...given.entries.keys()].some((name) => name.startsWith("root-password"));
  // Refuse an empty root password, as from an empty Secret, because the member would run without authentication.
  for (const variable of ["ETCD_ROOT_PASSWORD", "ETCD_ROOT_PASSWORD_FILE"])
    if (env[variable] === "" && !hasPassword && !YES.test(allowNone))
      throw badRequest(`${variable} is empty. Give it a value, or set ALLOW_NONE_AUTHENTICATION=yes.`);
  if (allowNone === "" && !hasPassword) return;
  if (!hasPassword && !YES.test(allowNone))
    throw badRequest("ALLOW_NONE_AUTHENTICATION forbids a start without a password. Set ETCD_ROOT_PASSWORD.");
  if (!hasPassword) given.warnings.push("ALLOW_NONE_AUTHENTICATION is set, so this member needs no root password.");
  if (existsSync(VOLUME)) addDefaults(given);
}

function addDefaults(given: Given): void {
  const defaults = [
    ["data-dir", `${VOLUME}/data`],
    ["listen-client-urls", "http://0.0.0.0:2379"],
    ["config-file", existsSync(CONFIG_FILE) ? CONFIG_FILE : ""],
  ] as const;
  for (const [name, text] of defaults) if (!given.entries.has(name)) given.set(name, text, `Bitnami's ${name}`);
}
