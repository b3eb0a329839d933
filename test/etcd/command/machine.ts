import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished } from "vitest";
import { inNetwork } from "../../support/own-network.ts";
import { MAIN, ROOT } from "../../harness/paths.ts";

export const READY = "ready to serve client requests";

export function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "synod-etcd-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** A process that ends with its test. */
class Started {
  output = "";
  readonly child: ChildProcess;
  readonly #closed: Promise<unknown>;

  constructor([program = "", ...args]: readonly string[]) {
    this.child = spawn(program, args);
    this.#closed = once(this.child, "close");
    for (const stream of [this.child.stdout, this.child.stderr]) stream?.on("data", (text) => (this.output += text));
    onTestFinished(async () => void (await this.stop("SIGKILL")));
  }

  async prints(text: string): Promise<this> {
    await expect.poll(() => this.output.includes(text) || this.child.exitCode !== null).toBe(true);
    expect(this.output).toContain(text);
    return this;
  }

  async stop(signal: NodeJS.Signals): Promise<number | null> {
    this.child.kill(signal);
    await this.#closed;
    return this.child.exitCode;
  }
}

/** A network and a directory of its own, so that commands keep their ports. Its `etcd` is synod. */
export class Machine {
  readonly directory = temporaryDirectory();
  readonly #holder = new Started(inNetwork("true", ["unshare", "--mount", "sh", "-c", "echo up; exec cat"]));

  /** The machines are named etcd1, etcd2 and so on, and have the addresses 10.0.1.1, 10.0.1.2 and so on. */
  static async create(count: number): Promise<[Machine, ...Machine[]]> {
    const first = new Machine();
    const all: [Machine, ...Machine[]] = [first, ...Array.from({ length: count - 1 }, () => new Machine())];
    const hosts = ["127.0.0.1 localhost\n", ...all.map((_, index) => `10.0.1.${index + 1} etcd${index + 1}\n`)];
    for (const [index, machine] of all.entries()) {
      await machine.#prepare(hosts.join(""));
      const cable = `v${index} up master eth0 type veth peer name eth0 netns ${machine.#holder.child.pid}`;
      await first.run(`ip link add ${machine === first ? "eth0 type bridge" : cable}`);
      await machine.run(`ip address add 10.0.1.${index + 1}/24 dev eth0 && ip link set eth0 up`);
    }
    return all;
  }

  async #prepare(hosts: string): Promise<void> {
    await this.#holder.prints("up");
    mkdirSync(join(this.directory, "bin"));
    symlinkSync(join(ROOT, "bin/etcd.mjs"), join(this.directory, "bin/etcd"));
    symlinkSync(MAIN, join(this.directory, "bin/synod"));
    this.write("hosts", hosts);
    await this.run("mount --bind hosts /etc/hosts");
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.directory, name), text, { mode: 0o600 });
  }

  /** The command can begin with variables, and span lines. */
  start(command: string): Started {
    return new Started(["nsenter", ...this.#enter(`exec env ${command.replaceAll("\n", " ")}`)]);
  }

  async run(script: string): Promise<string> {
    return (await promisify(execFile)("nsenter", this.#enter(script))).stdout.trim();
  }

  #enter(script: string): string[] {
    const path = `PATH=${this.directory}/bin:${dirname(process.execPath)}:${process.env["PATH"]}`;
    return [
      `-t${this.#holder.child.pid}`,
      "--net",
      "--mount",
      "env",
      "-i",
      "-C",
      this.directory,
      path,
      "sh",
      "-c",
      script,
    ];
  }
}
