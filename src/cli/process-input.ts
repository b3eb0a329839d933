import { isUtf8 } from "node:buffer";
import { readFileSync } from "node:fs";
import { SynodError } from "../base/errors/synod-error.ts";
import { changeOwnVariable } from "./child-command/environment.ts";

/** Node.js substitutes this character for bytes that are not UTF-8. */
const REPLACEMENT = "\uFFFD";

/**
 * Variables whose empty value is an error. To treat it as unset would leave a write unguarded, or a member insecure.
 */
const NEVER_EMPTY = ["SYNOD_LOCK_KEY", "SYNOD_FENCING_TOKEN", "SYNOD_SECURE"];

/**
 * Treats a variable such as `SYNOD_ENDPOINT=` as not set. Compose files and scripts pass unset variables as empty
 * strings.
 */
export function forgetEmptyVariables(): void {
  for (const [name, value] of Object.entries(process.env))
    if (/^(SYNOD|ETCDCTL)_/.test(name) && value === "" && !NEVER_EMPTY.includes(name))
      changeOwnVariable(name, undefined);
}

/**
 * Throws `SYNOD_ERR_BAD_REQUEST` if an argument has bytes that are not UTF-8. Node.js has already replaced them, so the
 * wrong key or value would be written.
 */
export function requireReadableArguments(argv: readonly string[]): void {
  if (hasReadableArguments(argv)) return;
  throw new SynodError(
    "SYNOD_ERR_BAD_REQUEST",
    "An argument is not valid UTF-8. Nothing was changed. Pass a binary value on standard input: synod kv put KEY < FILE",
  );
}

export function hasReadableArguments(argv: readonly string[]): boolean {
  return !argv.some((argument) => argument.includes(REPLACEMENT)) || isUtf8(givenBytes());
}

/** The bytes of the command line. Without /proc it returns invalid UTF-8, so that suspect arguments are refused. */
function givenBytes(): Uint8Array {
  try {
    return readFileSync("/proc/self/cmdline");
  } catch {
    return Uint8Array.of(0xff);
  }
}
