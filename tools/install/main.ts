import { parseArgs } from "node:util";
import { exitWith } from "../programs.ts";
import { provide } from "./install.ts";
import { addToolsToPath } from "./path.ts";
import { KIND_NODE_IMAGE, KUBERNETES, TOOLS } from "./table.ts";

const ALL = Object.keys(TOOLS);
const USAGE = `npm run tools                     installs every program, in its pinned version
npm run tools -- helm kubectl     installs only these
npm run tools -- --without kind   installs all others
npm run -s tools -- --env         prints variables for your shell; the tests do not need them

The programs are: ${ALL.join(", ")}.`;

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { without: { type: "string", multiple: true }, env: { type: "boolean" }, help: { type: "boolean" } },
  });
  const without = values.without ?? [];
  const unknown = [...positionals, ...without].find((program) => !ALL.includes(program));
  if (unknown !== undefined) throw new Error(`There is no tool "${unknown}".\n\n${USAGE}`);
  addToolsToPath();
  if (values.help) return console.log(USAGE);
  if (values.env) {
    const variables = { PATH: process.env["PATH"], KIND_NODE_IMAGE, MINIKUBE_KUBERNETES_VERSION: KUBERNETES };
    for (const [name, value] of Object.entries(variables)) console.log(`${name}=${value}`);
    return;
  }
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
