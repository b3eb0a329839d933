import { symlinkSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { MAIN } from "../../harness/paths.ts";
import { Program, Scratch } from "../../harness/program.ts";

/** Somebody who types commands in a directory of their own. */
export class Person {
  readonly directory: string;
  readonly #scratch = new Scratch();
  readonly #env: Record<string, string>;

  constructor(env: Record<string, string>) {
    onTestFinished(() => this.#scratch.clean());
    this.directory = this.#scratch.directory();
    symlinkSync(MAIN, join(this.directory, "synod"));
    this.#env = { ...env, PATH: [this.directory, dirname(process.execPath), process.env["PATH"]].join(delimiter) };
  }

  /** Starts a command without a terminal. */
  start(line: string): Program {
    return this.#spawn(["bash", "-c", `exec ${line}`]);
  }

  /** Resolves with the output. */
  run(line: string, code = 0): Promise<string> {
    return outputOf(this.start(line), code);
  }

  /** Runs a command on a terminal. `meanwhile` happens while its question waits for the answer. */
  async answer(line: string, meanwhile = async (): Promise<unknown> => null, code = 0, answer = "y"): Promise<string> {
    const program = this.#spawn(["script", "--quiet", "--return", "--command", line, "/dev/null"]);
    await program.says(/\[y\/N\]/);
    await meanwhile();
    program.child.stdin?.write(`${answer}\n`);
    return outputOf(program, code);
  }

  #spawn(command: string[]): Program {
    const program = new Program(command, this.#env, this.directory);
    this.#scratch.onClean(async () => program.child.kill("SIGKILL") && program.ended);
    return program;
  }
}

async function outputOf(program: Program, code: number): Promise<string> {
  expect(await program.ended, program.output).toBe(code);
  return program.output.replaceAll("\r", "");
}

/** The commands that an output offers to undo its work. */
export function undoLines(output: string): string[] {
  return Array.from(output.matchAll(/To undo [\w ]+: (.*)/g), ([, line]) => `${line}`);
}
