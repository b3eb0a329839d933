/** Prints every text that users see, to review them as a whole: `npm run messages`. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { load } from "js-yaml";
import { buildProgram } from "../../../src/cli/program.ts";
import { ERRORS } from "../../../src/base/errors/table.ts";
import { type SourceText, textsIn } from "./texts.ts";
import { ROOT } from "../../support/paths.ts";

const THROWN = new Set([
  "SynodError",
  "KubeError",
  "ForeignAnswer",
  "badRequest",
  "InvalidArgumentError",
  "DecodeError",
]);
const LOGGED = new Set(["info", "warn", "error", "fatal"]);
const HELP = new Set(["description", "option", "requiredOption", "argument", "Option"]);
const INTERNAL = new Set(["assert", "Error"]);

interface Found extends SourceText {
  readonly place: string;
}

function heading(title: string): void {
  process.stdout.write(`\n\n# ${title}\n\n`);
}

function print(texts: readonly Found[]): void {
  for (const { place, before, text } of texts)
    process.stdout.write(
      `${place}${before === "" ? "" : `  ${before}`}\n    ${text.trim().replaceAll("\n", "\n    ")}\n`,
    );
}

function sources(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".ts"))
    .map((name) => join(folder, name))
    .sort();
}

function commandsOf(command: Command): Command[] {
  return [command, ...command.commands.flatMap(commandsOf)];
}

interface Rules {
  readonly groups: readonly {
    readonly rules: readonly { readonly alert?: string; readonly annotations?: Readonly<Record<string, string>> }[];
  }[];
}

function printAlerts(): void {
  const folder = join(ROOT, "helm", "synod", "files", "rules");
  for (const file of readdirSync(folder)) {
    const { groups } = load(readFileSync(join(folder, file), "utf8")) as Rules;
    for (const { alert, annotations = {} } of groups.flatMap(({ rules }) => rules)) {
      if (alert === undefined) continue;
      process.stdout.write(`${alert}\n`);
      for (const text of Object.values(annotations)) process.stdout.write(`    ${text.trim()}\n`);
    }
  }
}

const all = sources("src")
  .filter((path) => !/^src\/(simulation|base\/errors)\//.test(path))
  .flatMap((path) =>
    textsIn(readFileSync(join(ROOT, path), "utf8")).map((text): Found => ({ ...text, place: `${path}:${text.line}` })),
  )
  .filter(({ use }) => !INTERNAL.has(use));
const thrown = all.filter(({ use }) => THROWN.has(use));
const logged = all.filter(({ use }) => LOGGED.has(use));
const rest = all.filter((text) => !thrown.includes(text) && !logged.includes(text) && !HELP.has(text.use));
const within = (...folders: readonly string[]): Found[] =>
  rest.filter(({ place }) => folders.some((folder) => place.startsWith(`src/${folder}`)));

heading("Error codes");
for (const [code, { status, meaning }] of Object.entries(ERRORS))
  process.stdout.write(`${code} (${status})\n    ${meaning}\n`);
heading("Error messages");
print(thrown);
heading("Help of the command line");
for (const command of commandsOf(buildProgram())) process.stdout.write(`${command.helpInformation()}\n`);
heading("Output of the command line and of synod dev");
print(within("cli/", "client/bootstrap/"));
heading("Conditions and events of the controller");
print(within("controller/"));
heading("Metrics");
print(within("server/metrics/"));
heading("Other texts of members");
const others = within("member/", "server/", "api/", "storage/", "security/", "client/", "base/");
print(others.filter(({ place }) => !/^src\/(server\/metrics|client\/bootstrap)\//.test(place)));
heading("Log messages");
print(logged);
heading("Alerts");
printAlerts();
heading("Chart notes");
process.stdout.write(readFileSync(join(ROOT, "helm", "synod", "templates", "NOTES.txt"), "utf8"));
