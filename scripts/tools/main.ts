import { parseArgs } from "node:util";
import { exitWith } from "../programs.ts";
import { provide } from "./install.ts";
import { addToolsToPath } from "./path.ts";
import { TOOLS } from "./table.ts";

const ALL = Object.keys(TOOLS);
const USAGE = `npm run tools                     installs every program that is not on PATH
npm run tools -- helm kubectl     installs only these
npm run tools -- --without kind   installs all others
npm run -s tools -- --path        prints a PATH for your shell; the tests do not need it

The programs are: ${ALL.join(", ")}.`;

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { without: { type: "string", multiple: true }, path: { type: "boolean" }, help: { type: "boolean" } },
  });
  const without = values.without ?? [];
  const unknown = [...positionals, ...without].find((program) => !ALL.includes(program));
  if (unknown !== undefined) throw new Error(`There is no tool "${unknown}".\n\n${USAGE}`);
  addToolsToPath();
  if (values.help) return console.log(USAGE);
  if (values.path) return console.log(process.env["PATH"]);
  for (const program of positionals.length > 0 ? positionals : ALL) {
    if (without.includes(program)) continue;
    process.stdout.write(program.padEnd(16));
    // The other tools are still useful if one fails.
    await provide(program).then(console.log, (error: Error) => {
      console.log(`failed: ${error.message}`);
      process.exitCode = 1;
    });
  }
}

await main().catch(exitWith);
