import { expect, it } from "vitest";
import { REPOSITORY_FILES } from "../support/repository-files.ts";

/** Pages, the chart, and the sources of help, errors, conditions and the browser's pages. */
const FILES = REPOSITORY_FILES.filter(({ path }) => path.endsWith(".md") || !/^test\/|lock\.json$/.test(path));

const PROGRAM = String.raw`(?:synod|kubectl|helm|curl|etcdctl|docker|minikube|npm|npx) `;
/** A shell block, a command between backticks or double quotes, and a command on a line of its own. */
const COMMAND = new RegExp(
  [
    "(?<=```sh\\n)[^]*?(?=^ *```)",
    `(?<=\` *)${PROGRAM}[^\`\\n]*(?=\`)`,
    `(?<=")${PROGRAM}[^"\`\\n]*(?=")`,
    `(?<=^(?: +|\\$ ))${PROGRAM}.*`,
  ].join("|"),
  "gm",
);

/** A shell expands none of these: an escaped character, a here-document, quoted text, `$?` and `$!`. */
const LITERAL = /\\.|<<'?(\w+)'?\n.*?\n *\1\b|'[^']*'|"(?:\\.|[^"\\!])*"|\$[?!]/gs;
/** Interactive zsh has no comments, fails on a glob without a match, and expands `=word`. Both shells expand `!`. */
const HAZARD = /(^|\s)(#|=\S)|[?*]|\[\S|![^\s=]|<[\w-]+>/;

const breaks = (command: string): boolean => HAZARD.test(command.replaceAll(LITERAL, "X"));

/** `npx --no` is not enough: it takes the next word as its value, so a later `--yes` goes to npx. */
const FETCHES =
  /\b(npx(?! --no-install)( -\S+)*|(npm|pnpm|yarn|bun|deno) (i|install|add|dlx|x)( [\w@/.-]+)*|npm exec|bunx)\s(npm:)?synod(-client|-replica)?(?![\w/-]|@(npm|file):)|(?<=^ *|[`"]|&& |=\S+ )npx (?!--no-install)\S+/gm;

it("every printed command can be pasted into bash and zsh", () => {
  const commands = FILES.flatMap(({ path, text }) => {
    const rendered = text
      .replaceAll(/(?:\{\{ \$|\$\{)(synod|kubectl|curl|etcdctl) ?\}+/g, "$1")
      .replaceAll(/\{\{.*?\}\}|\$\{.*?\}|<\/?span>/g, "X");
    return (rendered.match(COMMAND) ?? []).map((command) => ({ path, command }));
  });
  expect(commands.length).toBeGreaterThan(500);
  expect(commands.filter(({ command }) => breaks(command))).toEqual([]);
});

// The names synod, synod-client and synod-replica on npm do not belong to this project.
it("no printed command can fetch somebody else's package", () => {
  expect(FILES.flatMap(({ path, text }) => (text.match(FETCHES) ?? []).map((found) => `${path}: ${found}`))).toEqual(
    [],
  );
});

it.each(["ls # all", "curl h/?a=1", "helm --set a[0]=b", "grep ==", 'echo "hi!a"', "synod kv get <key>"])(
  "finds that `%s` cannot be pasted",
  (command) => expect(breaks(command)).toBe(true),
);

it.each([
  "npx synod",
  "npm install synod-client@latest",
  "npx --no synod",
  "A=1 npx vitest",
  "npm install -g synod",
  "pnpm add synod-replica",
])("finds that `%s` can fetch a package", (command) => expect(command.match(FETCHES)).not.toBeNull());

// A supervisor such as npm or `node --watch` passes on a signal that its process group has already received.
it("every printed signal handler stays for a second signal", () => {
  const handlers = FILES.flatMap(({ path, text }) => {
    const isPrinted = /\.md$|^(docs|examples|site)\//.test(path);
    const printed = isPrinted ? text : (text.match(/^ *\*.*/gm) ?? []).join("\n");
    return (printed.match(/\.(on|once)\((signal\b|["']SIG).*/g) ?? []).map((handler) => `${path}: ${handler}`);
  });
  expect(handlers.length).toBeGreaterThan(10);
  expect(handlers.filter((handler) => handler.includes(".once("))).toEqual([]);
});
