import { join } from "node:path";
import type { Status } from "../../src/api/types.ts";
import { findPorts } from "../../src/local/ports.ts";
import { Program } from "../cli/dev/harness.ts";
import { call, get } from "./http.ts";
import { type TestCluster, until } from "./cluster.ts";
import { NODE_UNDER_TEST } from "../support/paths.ts";

/**
 * A member that is not part of the managed cluster, as on another machine. The cluster learns of it when it is added.
 */
export class Newcomer {
  readonly name: string;
  readonly url: string;
  readonly #command: readonly string[];
  #program: Program | null = null;

  private constructor(name: string, url: string, command: readonly string[]) {
    this.name = name;
    this.url = url;
    this.#command = command;
  }

  /** Starts a member with an empty folder; resolves when it listens. */
  static async start(cluster: TestCluster, name: string): Promise<Newcomer> {
    const [port] = await findPorts("127.0.0.1", [null]);
    const address = `127.0.0.1:${port}`;
    const files = ["--data", join(cluster.folder, name), "--peers-file", join(cluster.folder, "peers.json")];
    const args = ["--name", name, "--listen", address, "--stop-with-parent", ...files];
    const newcomer = new Newcomer(name, `http://${address}`, [process.execPath, NODE_UNDER_TEST, ...args]);
    await newcomer.start();
    return newcomer;
  }

  get address(): string {
    return new URL(this.url).host;
  }

  async start(): Promise<void> {
    this.#program = new Program(this.#command);
    await this.#program.says(/"synod":"listening"/);
  }

  /** Sends SIGKILL and waits for the end of the process. */
  async kill(): Promise<void> {
    this.#program?.child.kill("SIGKILL");
    await this.#program?.ended;
    this.#program = null;
  }

  pause(): void {
    this.#program?.child.kill("SIGSTOP");
  }
  resume(): void {
    this.#program?.child.kill("SIGCONT");
  }

  async status(): Promise<Status> {
    const { body } = await call(`${this.url}/v1/status`);
    return JSON.parse(body) as Status;
  }

  untilRole(role: string): Promise<void> {
    return until(`${this.name} has the role ${role}`, async () => {
      const status = await this.status();
      return status.role === role ? null : status.role;
    });
  }

  untilServing(): Promise<void> {
    return until(`${this.name} serves`, async () => {
      const { status, code } = await get(this.url, "anything");
      return status === 200 || code === "SYNOD_ERR_NOT_FOUND" ? null : `${status} ${code}`;
    });
  }
}

/** Starts a new member for each name, runs `body` with them, and kills them. */
export async function withNewcomers<const Names extends readonly string[]>(
  cluster: TestCluster,
  names: Names,
  body: (...newcomers: { [Name in keyof Names]: Newcomer }) => Promise<void>,
): Promise<void> {
  const newcomers = await Promise.all(names.map((name) => Newcomer.start(cluster, name)));
  try {
    await body(...(newcomers as { [Name in keyof Names]: Newcomer }));
  } finally {
    await Promise.all(newcomers.map((newcomer) => newcomer.kill()));
  }
}
