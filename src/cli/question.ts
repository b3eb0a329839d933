import { createInterface } from "node:readline/promises";

/** Asks a question on the terminal. Without a terminal, or after Ctrl-C, the answer is no. */
export async function agrees(question: string, signal?: AbortSignal): Promise<boolean> {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return false;
  using lines = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await lines.question(`${question} [y/N] `, { signal }).catch(() => "");
  return /^y(es)?$/i.test(answer.trim());
}
