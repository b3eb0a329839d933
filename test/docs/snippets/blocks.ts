import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../../harness/paths.ts";

export interface Block {
  readonly page: string;
  readonly language: string;
  readonly code: string;
  /** The paragraph below the block, as one line. */
  readonly below: string;
}

const USER_PAGES = [
  "README.md",
  "site/*.md",
  "docs/*.md",
  "docs/{tutorials,how-to,reference,explanation,runbooks}/*.md",
  "{examples,helm,k8s,deploy,tools/*-package}/**/README.md",
];

/** The fenced blocks of the pages for users. The compiler itself writes those of the client's reference. */
export const BLOCKS: readonly Block[] = globSync(USER_PAGES, { cwd: ROOT, exclude: ["**/client-reference.md"] })
  .sort()
  .flatMap((page) =>
    [...readFileSync(join(ROOT, page), "utf8").matchAll(/^( *)```(.*)\n([^]*?)^\1```(?=\n*((?:.+\n)*))/gm)].map(
      ([, indent, language = "", code = "", below = ""]) => ({
        page,
        language,
        code: code.replaceAll(new RegExp(`^${indent}`, "gm"), ""),
        below: below.replaceAll("\n", " "),
      }),
    ),
  );
