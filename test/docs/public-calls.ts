// Reads the doc comments from the client reference. reference.test.ts checks that this page matches the source.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../harness/paths.ts";
import { markdownOf, type Part, partsOf } from "../../tools/reference/public-names.ts";

const [EXPORTED = ""] = readFileSync(join(ROOT, "docs/reference/client-reference.md"), "utf8").split(
  "## Types that are not exported",
);

/** A function or a member of a class has a section of its own. The methods of an interface share one. */
function declarationsIn(section: string): (Part & { name: string })[] {
  const [, name = "", before = "", code = "", after = ""] = /^`(.*?)`(.*?)```ts\n(.*?)```(.*)/s.exec(section) ?? [];
  if (!code.startsWith("interface")) return [{ name, code, comment: (before + after).trim() }];
  const members = partsOf(code.slice(code.indexOf("{\n") + 2).replaceAll(/^ {2}/gm, ""));
  return members.map((member) => ({
    code: member.code,
    comment: markdownOf(member.comment),
    name: `${name}.${/^\w+/.exec(member.code)?.[0]}`,
  }));
}

/** The functions, constructors and methods of all entry points, with what their doc comments say. */
export const PUBLIC_CALLS = EXPORTED.split(/^#{2,4} /m)
  .flatMap(declarationsIn)
  .filter(({ code }) => /^(function )?\w+[(<]/.test(code))
  .map(({ name, code, comment }) => ({
    name,
    description: comment
      .replace(/(- Throws|Example:).*/s, "")
      .replaceAll(/\s+/g, " ")
      .trim(),
    isAsync: /\): (Promise|AsyncGenerator)</.test(code),
    throws: Array.from(comment.matchAll(/^- Throws `(\w+)`/gm), ([, error]) => error),
    codes: comment.match(/SYNOD_ERR_\w+/g) ?? [],
    example: /```ts\n(.*?)```/s.exec(comment)?.[1],
  }));
