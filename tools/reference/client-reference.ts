import synod from "../../package.json" with { type: "json" };
import { declarationsOf } from "./declarations.ts";
import { formatted } from "./format.ts";
import { type Declaration, exportsOf, markdownOf, mentionedBy, partsOf } from "./public-names.ts";

const INTRODUCTION = `# Client reference

<!-- \`npm run generate reference\` writes this page from the doc comments in src. -->

Read [the guide](../how-to/client.md) first. The package \`synod\` exports the same names as \`synod-client\`.
It also has the entries of \`synod-replica\`, as \`synod/replica\`, \`synod/simulate\` and so on. The plain name on npm does not belong to this project.`;

const ENTRY_POINTS = Object.entries(synod.exports).flatMap(([path, targets]) => {
  if (typeof targets === "string") return [];
  const title = path === "." ? "synod-client" : path.replace(/^\.(\/replica)?/, "synod-replica");
  return [{ title, file: targets["synod-source"].replace("./src/", "") }];
});

/** Throws if an exported name has no doc comment. */
export async function clientReference(): Promise<string> {
  const files = await declarationsOf(ENTRY_POINTS.map(({ file }) => file));
  const chapters = await Promise.all(
    ENTRY_POINTS.map(async ({ title, file }) => ({ title, declarations: await exportsOf(files, file) })),
  );
  // A name that several entries export appears under the first one.
  const seen = new Set<string>();
  for (const chapter of chapters)
    chapter.declarations = chapter.declarations.filter(
      ({ file, name }) => !seen.has(file + name) && seen.add(file + name),
    );
  const exported = chapters.flatMap(({ declarations }) => declarations);
  const bare = exported.filter(({ comment }) => comment === "").map(({ name, file }) => `${name} in src/${file}`);
  if (bare.length > 0) throw new Error(`These public names need a doc comment: ${bare.join(", ")}.`);
  chapters.push({ title: "Types that are not exported", declarations: await mentionedBy(files, exported) });

  const contents = chapters.map(({ title, declarations }) => `- **${title}**: ${declarations.map(linkTo).join(", ")}`);
  const body = chapters.flatMap(({ title, declarations }) => [`## ${title}`, ...declarations.flatMap(sectionOf)]);
  return formatted("reference.md", [INTRODUCTION, contents.join("\n"), ...body].join("\n\n"));
}

const linkTo = ({ name }: Declaration): string => `[\`${name}\`](#${name.toLowerCase()})`;

/** Nobody assigns to these fields, so `readonly` would only be in the reader's way. */
const block = (code: string): string => `\`\`\`ts\n${code.replaceAll(/readonly (?=\w+\??:)/g, "")}\n\`\`\``;

function sectionOf({ name, kind, comment, code }: Declaration): string[] {
  if (kind === "function") return [`### \`${name}\``, block(code), markdownOf(comment)];
  if (kind !== "class") return [`### \`${name}\``, comment, block(code)];
  const [head = "", ...lines] = code.split("\n");
  const members = partsOf(lines.map((line) => line.slice(2)).join("\n")).flatMap((member) => {
    // The head of the class says which symbols it has.
    const [, memberName] = /^(?:readonly |get |static )*(\w+)[?:(<]/.exec(member.code) ?? [];
    if (memberName === undefined) return [];
    const title = memberName === "constructor" ? `new ${name}` : `${name}.${memberName}`;
    return [`#### \`${title}\``, block(member.code), markdownOf(member.comment)];
  });
  return [`### \`${name}\``, block(head.replace(/ \{$/, "")), comment, ...members];
}
