// Reads declaration files. They are formatted first, so their indentation shows their structure.
import { imported } from "./declarations.ts";
import { formatted } from "./format.ts";

/** A declaration, or a member of a class. */
export interface Part {
  /** Its doc comment, as Markdown. */
  readonly comment: string;
  readonly code: string;
}

export interface Declaration extends Part {
  readonly name: string;
  readonly kind: string;
  readonly file: string;
}

type Files = ReadonlyMap<string, string>;

const PART = /^(?:\/\*\*((?:(?!\*\/)[^])*)\*\/\n)?([\w[].*(?:\n[ })>\]].*)*)/gm;
const HEAD = /^(?:export )?(?:declare )?((class|interface|type|function|const) (\w+)[^]*)/;

export function partsOf(text: string): Part[] {
  return [...text.matchAll(PART)].map(([, comment = "", code = ""]) => ({
    comment: comment.replaceAll(/^ \* ?/gm, "").trim(),
    code,
  }));
}

/** Turns the `@throws` tags of a doc comment into a list, and puts its `@example` last. */
export function markdownOf(comment: string): string {
  const [description = "", ...tags] = comment.split(/^(?=@\w)/m);
  const textsOf = (name: string): string[] =>
    tags.filter((tag) => tag.startsWith(name)).map((tag) => tag.slice(name.length));
  const errors = textsOf("@throws").map((text) => `- Throws ${text.trim()}`);
  const examples = textsOf("@example").map(
    (text) => `Example:\n\n\`\`\`ts\n${text.replaceAll(/^ {2}/gm, "").trim()}\n\`\`\``,
  );
  return [description, errors.join("\n"), ...examples].join("\n\n").trim();
}

/** The declarations that an entry point exports, in its order. */
export async function exportsOf(files: Files, entry: string): Promise<Declaration[]> {
  const text = files.get(entry) ?? "";
  const functions = text.match(/(?<=^export declare function )\w+/gm) ?? [];
  const listed = [...text.matchAll(/^export (?:type )?\{(.+)\}/gm)].flatMap(([, names = ""]) => namesIn(names));
  return Promise.all(
    [...functions, ...listed].map(async (name) => {
      const declaration = await find(files, entry, name);
      if (declaration === null) throw new Error(`${entry} exports ${name}, but its declaration was not found.`);
      return declaration;
    }),
  );
}

/** The other declarations that the `exported` ones mention, directly or not. */
export async function mentionedBy(files: Files, exported: readonly Declaration[]): Promise<Declaration[]> {
  const all = [...exported];
  for (const { file, code } of all) {
    for (const name of new Set(code.replaceAll(/\/\*.*?\*\//gs, "").match(/\b[A-Z]\w+/g))) {
      const found = all.some((known) => known.name === name) ? null : await find(files, file, name);
      if (found !== null) all.push(found);
    }
  }
  return all.slice(exported.length);
}

/** The names that an import or an export binds: `A` and `C` for `type A, B as C`. */
function namesIn(list: string): string[] {
  return list.match(/\w+(?= *(,|$))/g) ?? [];
}

/** Follows a name through the imports. Returns null for a name of the language, such as `Promise`. */
async function find(files: Files, file: string, name: string): Promise<Declaration | null> {
  const text = files.get(file) ?? "";
  for (const [, names = "", specifier = ""] of text.matchAll(/^\w+ (?:type )?\{(.+)\} from "(.+)"/gm))
    if (namesIn(names).includes(name)) return find(files, imported(file, specifier), name);
  // The compiler spreads even the smallest object type over several lines.
  const compact = text.replaceAll(/\{\n +(?=\w)/g, "{ ");
  for (const part of partsOf(await formatted("types.d.ts", compact))) {
    const [, code = "", kind = "", declared] = HEAD.exec(part.code) ?? [];
    if (declared === name) return { comment: part.comment, code, kind, name, file };
  }
  return null;
}
