import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { kubectl } from "../../harness/kubernetes/kubectl.ts";
import { MAIN, ROOT } from "../../harness/paths.ts";
import { Program, Scratch } from "../../harness/program.ts";
import { findTool } from "../../../tools/install/path.ts";

/** The blocks of shell commands below a heading of a page, up to the next heading. */
export function blocksIn(page: string, heading: string): string[] {
  const [, after = ""] = readFileSync(join(ROOT, page), "utf8").split(`# ${heading}\n`);
  const [text = ""] = after.split(/^##/m);
  const blocks = [...text.matchAll(/^( *)```sh\n(.*?)^ *```/gms)];
  if (blocks.length === 0) throw new Error(`${page} has no commands below "${heading}".`);
  return blocks.map(([, indent = "", block = ""]) => block.replaceAll(new RegExp(`^${indent}`, "gm"), ""));
}

/** A shell in which the commands of the docs work as printed, in the namespace of one test. */
export class Terminal {
  readonly #scratch = new Scratch();
  readonly #bin = this.#scratch.directory();
  readonly directory = this.#scratch.directory();
  readonly #env = {
    KUBECONFIG: join(this.directory, "kubeconfig"),
    PATH: [this.#bin, dirname(process.execPath), process.env["PATH"]].join(delimiter),
  };

  /** `helm` is the program that the command of this name runs. */
  static async open(namespace: string, helm = "helm"): Promise<Terminal> {
    const terminal = new Terminal();
    symlinkSync(MAIN, join(terminal.#bin, "synod"));
    symlinkSync(findTool(helm) ?? helm, join(terminal.#bin, "helm"));
    symlinkSync(join(ROOT, "helm"), join(terminal.directory, "helm"));
    writeFileSync(terminal.#env.KUBECONFIG, await kubectl(["config", "view", "--raw", "--minify"]), { mode: 0o600 });
    await terminal.type(`kubectl config set-context --current --namespace ${namespace}`);
    return terminal;
  }

  /** Puts a shell script in the place of a program. */
  standIn(name: string, script = ""): void {
    writeFileSync(join(this.#bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }

  start(commands: string): Program {
    const program = new Program(["bash", "-ec", commands], this.#env, this.directory);
    this.#scratch.onClean(async () => program.child.kill("SIGKILL"));
    return program;
  }

  /** Resolves with the output. If a command fails, it rejects with the output. */
  async type(commands: string): Promise<string> {
    const program = this.start(commands);
    const code = await program.ended;
    if (code !== 0) throw new Error(`${commands.trim()}\nended with ${code}:\n${program.output}`);
    return program.output;
  }

  close(): Promise<void> {
    return this.#scratch.clean();
  }
}
