import { type Block, BLOCKS } from "./blocks.ts";

const GUIDES = /^(README|site\/home|docs\/(tutorials|how-to|reference|explanation)|tools)/;
/** These pages have tests of their own, and so have the examples. */
const TESTED_ELSEWHERE =
  /\/(client|other-languages|spread-work|http-api|testing|embedded|bank|state-machines|when-things-go-wrong)\.md$/;
/** These pages are about members that the reader starts on other machines. */
const OTHER_CLUSTERS =
  /\/(run-members|membership|replace-etcd|kubernetes.*|chaos|monitoring|nodes|operations|platforms)\.md$/;
/** A block that needs more than the local cluster. */
const NEEDS_MORE =
  /kubectl|helm |docker |--kubernetes|s3:\/\/|https:\/\/|10\.0\.\d\.\d:(7400|2380)|…|from "(?!synod(-client)?"|node:timers)/;
/** The test has already started the cluster, and does not install Traefik. */
const LEFT_OUT = /^(npm install|traefik )/;

/** A here-document, or a line with its continuations. */
const COMMAND = /^.*<<'(\w+)'\n[^]*?\n\1$|^(?:.*\\\n)*.+$/gm;

/** The sentence below a block can promise what its last command prints: "It prints `hello`." */
const PROMISE = /^(?:It|The last command) (prints|fails with) `(.+?)`/;

export interface Snippet {
  readonly command: string;
  readonly exitCode: number;
  readonly prints: string;
}

/** The shell commands of each page that talks to the local cluster. New pages are included by default. */
export function findSnippets(): { readonly page: string; readonly commands: readonly Snippet[] }[] {
  return [...Map.groupBy(BLOCKS, ({ page }) => page)]
    .filter(([page]) => GUIDES.test(page) && !TESTED_ELSEWHERE.test(page) && !OTHER_CLUSTERS.test(page))
    .map(([page, blocks]) => ({ page, commands: blocks.flatMap(snippetsIn) }))
    .filter(({ commands }) => commands.length > 0);
}

function snippetsIn(block: Block): Snippet[] {
  return commandsIn(block).map((command, index, { length }) => {
    const [, verb, prints = ""] = PROMISE.exec(index === length - 1 ? block.below : "") ?? [];
    return { command, exitCode: verb === "fails with" ? 1 : 0, prints };
  });
}

function commandsIn({ language, code }: Block): string[] {
  if (NEEDS_MORE.test(code) || !/\b(synod|etcdctl|curl) |\bawait /.test(code)) return [];
  if (language === "sh") return (code.match(COMMAND) ?? []).filter((line) => !LEFT_OUT.test(line));
  return language === "ts" || language === "js" ? [runner(code)] : [];
}

/** A command that runs TypeScript. A fragment gets the client that its page takes for granted. */
function runner(code: string): string {
  const client =
    'import { SynodClient } from "synod"; const client = new SynodClient({ endpoints: ["127.0.0.1:7400"] });\n';
  const program = code.includes("new SynodClient") ? code.replace('"synod-client"', '"synod"') : client + code;
  return `node --conditions=synod-source --input-type=module-typescript <<'END'\n${program}END`;
}
