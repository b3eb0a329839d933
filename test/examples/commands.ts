import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Program } from "../harness/program.ts";

export const REPOSITORY = join(import.meta.dirname, "../..");

/** The commands in the README of an example, as a reader would type them. */
export function commandsOf(example: string): readonly string[] {
  const readme = readFileSync(join(REPOSITORY, "examples", example, "README.md"), "utf8");
  return (readme.match(/(?<=^```sh\n).*?(?=\n```)/gms) ?? []).flatMap((block) => block.split("\n"));
}

/** A terminal in which one command runs. */
export class Terminal extends Program {
  constructor(command: string, env: Record<string, string>) {
    // Use a separate process group, so that `kill` does not reach this process.
    super(["setsid", "sh", "-c", command], env, REPOSITORY);
  }

  /** Sends a signal to all processes of the terminal, to simulate Ctrl-C or a machine crash. */
  kill(signal: "SIGINT" | "SIGKILL"): void {
    if (this.child.pid !== undefined && this.child.exitCode === null && this.child.signalCode === null)
      process.kill(-this.child.pid, signal);
  }
}
