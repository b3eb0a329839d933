import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "./programs.ts";

export const README = readFileSync(join(ROOT, "README.md"), "utf8");

/** The commands of the first shell block below a paragraph that begins with these bold words. */
export function readmeCommands(lead: string): string[] {
  const block = /```sh\n(.*?)\n```/s.exec(README.split(`\n**${lead}**`)[1] ?? "")?.[1];
  if (block === undefined) throw new Error(`README.md must have commands below "**${lead}**".`);
  return block.split(/(?<!\\)\n/);
}
