// Runs programs as another user than root, as a service manager does.
import { spawnSync } from "node:child_process";
import { MAIN } from "../paths.ts";

export const NOBODY = 65_534;

/** Put this before a command. */
export const AS_NOBODY = ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups"] as const;

const [program, ...flags] = AS_NOBODY;

/** Whether services get a user of their own. That needs root, and a clone and a Node.js that everybody can read. */
export const HAS_SERVICE_USER = spawnSync(program, [...flags, process.execPath, MAIN, "--version"]).status === 0;
