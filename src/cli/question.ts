import { createInterface } from "node:readline/promises";
import { Option } from "commander";
import { badRequest } from "../base/input/checks.ts";

/** Asks a question on the terminal. Without a terminal, or after Ctrl-C, the answer is no. */
export async function agrees(question: string, signal?: AbortSignal): Promise<boolean> {
  if (!hasTerminal()) return false;
  using lines = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await lines.question(`${question} [y/N] `, { signal }).catch(() => "");
  return /^y(es)?$/i.test(answer.trim());
}

/** The option of a command that asks before its work. */
export function yesOption(): Option {
  return new Option("-y, --yes", "do not ask for confirmation");
}

/**
 * Asks before work that replaces data. Say first what will happen and what may be lost. Throws `SYNOD_ERR_BAD_REQUEST`
 * unless the user agrees, so that a script does not go on as if the work were done.
 */
export async function confirm(question: string, { yes }: { readonly yes?: boolean }): Promise<void> {
  if (yes === true || (await agrees(question))) return;
  throw badRequest(
    hasTerminal()
      ? "You did not confirm, so the command stops here."
      : "There is no terminal, so you cannot confirm. Read the text above, then run the command again with --yes.",
  );
}

export function hasTerminal(): boolean {
  return process.stdin.isTTY && process.stderr.isTTY;
}
