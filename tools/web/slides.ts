// Puts pictures and code into the text of the talk. `docs/talk/README.md` describes the tags.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { renderSVG } from "uqr";
import { runnerImport } from "vite";
import { ROOT } from "../programs.ts";

const PAXOS = readFileSync(join(ROOT, "src/paxos-made-simple/paxos.ts"), "utf8");

/** The exports of docs/talk/pictures. Node.js cannot load JSX, so Vite does. */
interface Pictures {
  draw(name: string, description: string): string;
}

const escaped = (text: string): string => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");

/** Highlights code as one line of HTML, because an empty line would end an HTML block in Markdown. */
function listing(code: string): string {
  const marked = escaped(code.trim()).replaceAll(/(\/\/.*)|\b(?:class|const|for|if|let|return)\b/g, (text, comment) =>
    comment ? `<i>${text}</i>` : `<b>${text}</b>`,
  );
  return `<pre>${marked.replaceAll("\n", "<br>")}</pre>`;
}

/** A method of paxos.ts, with the comment above it. */
function method(name: string): string {
  const found = PAXOS.match(new RegExp(`(^  //.*\n)*^  ${name}\\([^]*?^  }`, "m"));
  if (found === null) throw new Error(`SYNOD_ERR_BUILD: The talk shows "${name}", but paxos.ts has no such method.`);
  return found[0].replaceAll(/^ {2}/gm, "");
}

/** The named methods of paxos.ts as HTML, with the lines that match `pattern` highlighted. */
function excerpt(names: string, pattern: string): string {
  const lines = listing(names.split(" ").map(method).join("\n\n")).split("<br>");
  return lines.map((line) => (line.match(pattern) ? line.replace(/\S.*/, "<mark>$&</mark>") : line)).join("<br>");
}

function wholeFile(): string[] {
  const parts = PAXOS.split(/^(?=export class)/m);
  return parts.map((part) => `<div><h3>${/class (\w+)/.exec(part)?.[1] ?? "Messages"}</h3>${listing(part)}</div>`);
}

/** The slides as Markdown, escaped for a `<textarea>`. `address` is the public URL of the page, or empty. */
export async function slides(address: string): Promise<string> {
  const { module } = await runnerImport<Pictures>(join(ROOT, "docs/talk/pictures/index.tsx"), { logLevel: "error" });
  const text = readFileSync(join(ROOT, "docs/talk/talk.md"), "utf8")
    .replaceAll(/(<figure data-picture="(\w+)">)([^<]*)/g, (_, tag, name, about) => tag + module.draw(name, about))
    .replaceAll(/<figure data-methods="(.*?)" data-mark="(.*?)">/g, (tag, names, mark) => tag + excerpt(names, mark))
    .replace("<figure data-file>", (tag) => tag + wholeFile().join(""))
    .replace(
      "<p data-address>",
      (tag) => tag + (address && `<a href="${address}">${address}${renderSVG(address)}</a>`),
    );
  return escaped(text);
}
