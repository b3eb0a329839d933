import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { SynodError } from "../../base/errors/synod-error.ts";
import { NODE_FLAGS } from "../../server/process/size-heap.ts";
import { awaitLeader } from "../await-leader.ts";
import type { LocalNode } from "../local-node.ts";
import { NodeProcesses } from "../node-processes.ts";
import { HOST } from "../ports.ts";
import type { Actions } from "./messages.ts";
import { Network } from "./network.ts";

const MEMBER_MAIN = join(import.meta.dirname, `member-main${extname(import.meta.filename)}`);
/** The timeout for a start or an election. Even on a busy machine, only a hang takes this long. */
const HANGS_MS = 60_000;

/** The processes of a test cluster, their directory, and the network between them. */
export class Members extends NodeProcesses implements Actions {
  readonly #network: Network;

  constructor() {
    const network = new Network();
    super({
      directory: mkdtempSync(join(tmpdir(), "synod-test-")),
      entry: [process.execPath, ...NODE_FLAGS, MEMBER_MAIN],
      proxy: (target, from, to) => network.link(target, from, to),
      readyTimeoutMs: HANGS_MS,
    });
    this.#network = network;
  }

  async start(...names: string[]): Promise<string[]> {
    await Promise.all(names.map((name) => this.launch(name)));
    const ports = await Promise.all(names.map((name) => this.#network.endpoint(() => this.portOf(name))));
    const urls = ports.map((port) => `http://${HOST}:${port}`);
    await this.bootstrap(null, urls);
    await this.leader();
    return urls;
  }

  /**
   * Waits until all members of the majority name one leader, because a cut-off or paused leader still claims to lead.
   */
  async leader(): Promise<string> {
    return (await awaitLeader(() => this.#majority(), HANGS_MS, { unanimous: true })).name;
  }

  async restart(name: string): Promise<void> {
    if (this.child(name).alive) await this.kill(name);
    await this.launch(name);
  }

  partition(...names: string[]): void {
    const { size } = new Set(names.map((name) => this.child(name)));
    if (size === 0 || size === this.children.size)
      throw new SynodError("SYNOD_ERR_BAD_REQUEST", "A partition needs at least one member on each side.");
    this.#network.cut(names);
  }

  heal(): void {
    this.#network.cut([]);
  }

  async destroy(): Promise<void> {
    await this.shutdown(0);
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 3 });
  }

  /** The running members on the side of the partition that can elect a leader. */
  #majority(): LocalNode[] {
    const all = this.list();
    const isCutOff = ({ name }: LocalNode): boolean => this.#network.isCutOff(name);
    const running = all.filter(({ state }) => state === "running");
    const majority = [...Map.groupBy(running, isCutOff).values()].find((side) => side.length > all.length / 2);
    if (majority !== undefined) return majority;
    const states = all.map((node) => `${node.name}: ${node.state}${isCutOff(node) ? " and cut off" : ""}`);
    throw new SynodError("SYNOD_ERR_NO_LEADER", `No majority can elect a leader (${states.join(", ")}).`);
  }
}
