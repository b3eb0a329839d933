// Runs a task of table.ts. npm starts this in the root of the clone, with node_modules/.bin on PATH.
import { spawnSync } from "node:child_process";
import { findTask, TASKS } from "./table.ts";

function usageOf(script: string): string {
  const lines = Object.entries(TASKS[script] ?? {}).map(([name, { takes, does }]) => {
    const command = ["npm run", script, name, takes].filter(Boolean).join(" ");
    return `  ${command.padEnd(40)} ${does}`;
  });
  return `Usage:\n${lines.join("\n")}\n`;
}

function run(step: string): void {
  const { status } = spawnSync(step, { shell: true, stdio: "inherit" });
  if (status !== 0) process.exit(status ?? 1);
}

/** The step replaces this process, so it gets each signal and can stop its clusters. Windows cannot do that. */
function endWith(step: string, args: readonly string[]): void {
  if (process.platform !== "win32") process.execve?.("/usr/bin/env", ["env", ...step.split(" "), ...args], process.env);
  run([step, ...args.map((arg) => `"${arg}"`)].join(" "));
}

const [script = "", ...args] = process.argv.slice(2);
const found = findTask(script, args);
const asksForHelp = args[0] === "--help";
if (asksForHelp) console.log(usageOf(script));
if (found !== null) {
  const { steps } = found.task;
  steps.forEach((step, index) => (index < steps.length - 1 ? run(step) : endWith(step, found.rest)));
} else if (!asksForHelp) {
  console.error(usageOf(script));
  process.exitCode = 2;
}
