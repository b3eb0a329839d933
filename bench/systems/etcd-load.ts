import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

const run = promisify(execFile);
const SOURCE = join(import.meta.dirname, "..", "etcd-load");

/** Runs the load generator in bench/etcd-load, for loads that etcd's own tool does not have. */
export class EtcdLoad {
  readonly #program: string;

  /** Builds the program into `directory`. */
  static async build(directory: string): Promise<EtcdLoad> {
    const program = join(directory, "etcd-load");
    await run("go", ["build", "-trimpath", "-o", program, "."], { cwd: SOURCE });
    return new EtcdLoad(program);
  }

  private constructor(program: string) {
    this.#program = program;
  }

  /** `flags` are those of bench/etcd-load/main.go. */
  async run<T>(job: string, urls: readonly string[], flags: Readonly<Record<string, number>>): Promise<T> {
    const args = Object.entries(flags).map(([name, value]) => `-${name}=${value}`);
    const { stdout } = await run(this.#program, [`-endpoints=${urls.join(",")}`, ...args, job]);
    return JSON.parse(stdout) as T;
  }
}
