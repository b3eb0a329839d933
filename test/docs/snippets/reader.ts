import { cpSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { signalProcess } from "../../../src/cli/child-command/signals.ts";
import { Program } from "../../harness/program.ts";
import { inNetwork } from "../../support/own-network.ts";
import { MAIN, ROOT } from "../../harness/paths.ts";

/**
 * Somebody with a clone, who runs `npm run dev-local` and types commands in other terminals. They have a network of
 * their own, in which port 7400 is free and npm reaches no registry.
 */
export class Reader {
  readonly cluster: Program;
  readonly #clone: string;
  readonly #env: Record<string, string>;

  constructor(clone: string) {
    for (const name of ["package.json", "tools/build.ts"]) cpSync(join(ROOT, name), join(clone, name));
    // There is no tsconfig.build.json, so npx fails if it tries to build the project.
    for (const name of ["bin", "src", "examples", "node_modules"]) symlinkSync(join(ROOT, name), join(clone, name));
    symlinkSync(MAIN, join(clone, "synod"));
    for (const name of ["backup.sh", "worker", "server"])
      writeFileSync(join(clone, name), "#!/bin/sh\n", { mode: 0o755 });
    writeFileSync(join(clone, "variables"), "");
    this.#clone = clone;
    this.#env = {
      PATH: [clone, dirname(process.execPath), process.env["PATH"]].join(delimiter),
      npm_config_cache: join(clone, ".npm"),
      npm_config_offline: "true",
      no_proxy: "*",
    };
    this.cluster = this.#start(inNetwork("true", ["npm", "run", "dev-local"]));
  }

  /** Starts a command. If it sets variables and ends, later commands have them. */
  type(command: string): Program {
    const script = `set -aeo pipefail; . ./variables\n${command}\nexport -p > variables.$$; mv variables.$$ variables`;
    return this.#start(["nsenter", "--net", `--target=${this.cluster.child.pid}`, "bash", "-c", script]);
  }

  #start(command: readonly string[]): Program {
    return new Program(command, this.#env, this.#clone, { detached: true });
  }
}

export async function stop({ child, ended }: Program): Promise<void> {
  if (child.pid !== undefined && child.exitCode === null) signalProcess(-child.pid, "SIGTERM");
  await ended;
}
