import type { Version } from "./answers.ts";
import { decode, showKey } from "../base/text/byte-text.ts";

const NEW_VALUE = "NEW VALUE";

/** Quotes words for a POSIX shell. */
export function shellLine(words: readonly string[]): string {
  return words.map((word) => (/^[\w./:@,-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)).join(" ");
}

/** The arguments that name a key or prefix. Null if a terminal or the CLI could take it for something else. */
function argumentsFor(key: string): string[] | null {
  const text = decode(key);
  if (text !== showKey(key) || /^\.\.?$|\uFFFD/.test(text)) return null;
  return text.startsWith("-") ? ["--", text] : [text];
}

/**
 * Builds the shell commands that overwrite and delete a key, for the user to copy. Both fail if the key has changed
 * since `modRevision`. The put keeps the key's lease.
 */
export function keyCommands(
  synod: string,
  key: string,
  { modRevision, lease }: Pick<Version, "modRevision" | "lease">,
): { readonly put: string; readonly delete: string } {
  const name = argumentsFor(key);
  if (name !== null) {
    const run = (verb: string, ...rest: string[]): string =>
      `${synod} kv ${verb} --prev-revision ${modRevision} ${shellLine(rest)}`;
    return {
      put: run("put", ...(lease === null ? [] : ["--lease", lease]), ...name, NEW_VALUE),
      delete: run("del", ...name),
    };
  }
  const bytes = { base64: btoa(key) };
  const transact = (step: object): string =>
    `echo ${shellLine([JSON.stringify({ if: [{ key: bytes, modRevision }], then: [step] })])} | ${synod} kv txn`;
  return {
    put: transact({ put: bytes, value: NEW_VALUE, lease: lease ?? undefined }),
    delete: transact({ delete: bytes }),
  };
}

export function revokeCommand(synod: string, lease: string): string {
  return `${synod} lease revoke ${shellLine([lease])}`;
}

/** The CLI command that scans a whole prefix. The console offers it because its own scans stop early. */
export function scanCommand(synod: string, command: "usage" | "locks", prefix: string): string | null {
  const name = prefix === "" ? [] : argumentsFor(prefix);
  return name && `${synod} ${shellLine([command, ...name])}`;
}
