import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "vitest";
import { findTool } from "../../../tools/install/path.ts";
import { isAlive, Program } from "../../harness/program.ts";
import { BLOCKS } from "../snippets/blocks.ts";

const [shell = "", shellUse = "", python = "", pythonUse = "", follow = ""] = BLOCKS.filter(({ page }) =>
  page.endsWith("/other-languages.md"),
).map(({ code }) => code);

/** The blocks of the guide, under the names that a reader gives them. */
export const PRINTED = {
  "with-lock.sh": shell,
  "use.sh": shellUse,
  "synod_lock.py": python,
  "use.py": pythonUse,
  "follow.py": follow,
};
export const HAS_TOOLS = ["bash", "curl", "jq", "python3"].every((tool) => findTool(tool) !== null);
export const TTL_MS = 15_000;

/** Each job says that it holds the lock, and works until a file has the name of its token. It ignores SIGTERM. */
const SHELL_JOB = `trap '' TERM; echo "holds $SYNOD_LOCK_KEY $SYNOD_FENCING_TOKEN $$."
until [ -e "$SYNOD_FENCING_TOKEN" ]; do sleep 0.05; done; exit 7`;
const PYTHON_JOB = `import os, sys, time, synod_lock
with synod_lock.lock(sys.argv[1]) as held:
    print(f"holds {held['key']} {held['token']} {os.getpid()}.", flush=True)
    while not os.path.exists(str(held["token"])): time.sleep(0.05)
sys.exit(7)`;
const CONTENDERS = {
  shell: (name: string) => ["bash", "with-lock.sh", name, "sh", "-c", SHELL_JOB],
  Python: (name: string) => ["python3", "-c", PYTHON_JOB, name],
};
export type Language = keyof typeof CONTENDERS;
export const LANGUAGES = Object.keys(CONTENDERS) as Language[];
/** How each program ends after its job has, and after it has lost the lock. */
export const DONE = 7;
export const LOST = 1;

export interface Job {
  readonly key: string;
  readonly token: number;
  readonly isRunning: () => boolean;
  readonly finish: () => void;
}

/** A directory with the guide's programs. They are killed when the test ends. */
export class Programs {
  readonly directory = mkdtempSync(join(tmpdir(), "synod-guide-"));
  readonly #env: Record<string, string>;
  readonly #started: Program[] = [];

  constructor({ onTestFinished, onTestFailed }: TestContext, urls: readonly string[], credentials = "") {
    this.#env = { SYNOD_ENDPOINT: urls.join(","), SYNOD_CREDENTIALS: credentials, no_proxy: "*" };
    for (const [name, code] of Object.entries(PRINTED)) writeFileSync(join(this.directory, name), code);
    onTestFailed(() => console.error(this.#started.map(({ output }) => output).join("\n---\n")));
    onTestFinished(async () => {
      for (const { child } of this.#started) for (const signal of ["SIGTERM", "SIGCONT"] as const) child.kill(signal);
      await Promise.all(this.#started.map(({ ended }) => ended));
      rmSync(this.directory, { recursive: true });
    });
  }

  run(...command: string[]): Program {
    const program = new Program(command, this.#env, this.directory, { detached: true });
    this.#started.push(program);
    return program;
  }

  contend(language: Language, name: string): Program {
    return this.run(...CONTENDERS[language](name));
  }

  /** Resolves once the program works under its lock. */
  async jobOf(program: Program): Promise<Job> {
    const holds = /holds (.+) (\d+) (\d+)\./;
    await program.says(holds);
    const [, key = "", token = "", pid] = holds.exec(program.output) ?? [];
    const finish = (): void => writeFileSync(join(this.directory, token), "");
    return { key, token: Number(token), isRunning: () => isAlive(Number(pid)), finish };
  }
}
