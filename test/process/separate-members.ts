import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findPorts } from "../../src/local/ports.ts";
import { peakMib, Program } from "../cli/dev/harness.ts";
import { MAIN } from "../support/paths.ts";

export const SYNOD = [process.execPath, MAIN];

/** Runs `synod` with these arguments until it ends. Returns its exit code and its output. */
export async function synod(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  cwd?: string,
): Promise<{ readonly code: number | string; readonly output: string }> {
  const program = new Program([...SYNOD, ...args], env, cwd);
  program.child.stdin?.end();
  const code = await program.ended;
  return { code, output: program.output };
}

/** Runs a member at a free port. `entry` is `synod node` by default. */
export function memberProgram(
  name: string,
  data: string,
  flags: readonly string[] = [],
  entry = [MAIN, "node"],
): Program {
  const args = ["--name", name, "--data", data, "--listen", "127.0.0.1:0", "--stop-with-parent"];
  return new Program([process.execPath, ...entry, ...args, ...flags]);
}

/** Resolves with the URL of a member once it listens. */
export async function listeningUrl(member: Program): Promise<string> {
  const line = /"synod":"listening".*"url":"([^"]+)"/;
  await member.says(line);
  return line.exec(member.output)?.[1] ?? "";
}

/**
 * Members that are started with `synod node` alone, as people do on their own machines: no manager knows their
 * addresses.
 */
export class SeparateMembers {
  readonly folder: string;
  readonly #running = new Map<string, Program>();
  readonly #urls = new Map<string, string>();

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** Call `remove` when you are done. */
  static async create(): Promise<SeparateMembers> {
    return new SeparateMembers(await mkdtemp(join(tmpdir(), "synod-separate-")));
  }

  /** Runs `body` with members in a new folder, and ends them afterwards. */
  static async use(body: (members: SeparateMembers) => Promise<void>): Promise<void> {
    const members = await SeparateMembers.create();
    try {
      await body(members);
    } finally {
      await members.remove();
    }
  }

  /** Stops all members and deletes their folder. */
  async remove(): Promise<void> {
    await this.stop();
    await rm(this.folder, { recursive: true, force: true });
  }

  /** The current URL of each running member, in the order of their start. */
  get urls(): string[] {
    return [...this.#urls.values()];
  }

  /** Everything that a running member has printed. */
  logOf(name: string): string {
    return this.#running.get(name)?.output ?? "";
  }

  pidOf(name: string): number {
    return this.#running.get(name)?.child.pid ?? NaN;
  }

  /** The most memory that a running member has used so far, in MiB. NaN if it has crashed. */
  peakMibOf(name: string): number {
    return peakMib(this.pidOf(name));
  }

  /** Starts members, each at a free port unless `ports` has one. Resolves when all listen. */
  async start(
    names: readonly string[],
    { listen = "127.0.0.1", host = listen, ports, flags = [], env, main = MAIN }: StartOptions = {},
  ): Promise<string[]> {
    const none = names.map(() => null);
    const free = ports ?? (await findPorts(host.replace(/^\[|\]$/g, ""), none));
    await Promise.all(
      names.map(async (name, index) => {
        const data = ["--data", join(this.folder, name), "--listen", `${listen}:${free[index]}`];
        const args = ["node", "--name", name, ...data, "--stop-with-parent", ...flags];
        const program = new Program([process.execPath, main, ...args], env);
        this.#running.set(name, program);
        this.#urls.set(name, `http://${host}:${free[index]}`);
        await program.says(/"synod":"listening"/);
      }),
    );
    return this.urls;
  }

  /** Creates one cluster from all running members. */
  async bootstrap(
    env: Readonly<Record<string, string>> = {},
    flags: readonly string[] = ["--without-key"],
  ): Promise<void> {
    const record = join(this.folder, "bootstrap.json");
    const { code, output } = await synod(["bootstrap", ...flags, "--record", record, ...this.urls], env);
    if (code !== 0) throw new Error(output);
  }

  /** Stops members gracefully, by default all of them. */
  async stop(names: readonly string[] = [...this.#running.keys()]): Promise<void> {
    const running = names.flatMap((name) => this.#running.get(name) ?? []);
    for (const name of names) {
      this.#running.delete(name);
      this.#urls.delete(name);
    }
    for (const { child } of running) child.kill("SIGTERM");
    await Promise.all(running.map(({ ended }) => ended));
  }
}

interface StartOptions {
  /** The address to listen on, and the one to reach the member at. IPv6 addresses have brackets. */
  readonly listen?: string;
  readonly host?: string;
  readonly ports?: readonly number[];
  readonly main?: string;
  readonly flags?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}
