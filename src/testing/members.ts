import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fetchStatus } from "../api/calls/member-client.ts";
import { drawClusterId } from "../api/cluster-id.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { ChildNode } from "../local/child-node.ts";
import { writeJson } from "../local/write-json.ts";
import { bootstrapCluster } from "../client/bootstrap/bootstrap-cluster.ts";
import type { NodeOptions } from "../server/process/start.ts";
import { NodeFileSystem } from "../storage/disk/file-system.ts";
import type { Actions } from "./messages.ts";
import { HOST, Relay } from "./relay.ts";

const MEMBER_MAIN = join(import.meta.dirname, `member-main${extname(import.meta.filename)}`);
/** A start or an election that takes this long hangs, even on a busy machine. */
const HANGS_MS = 60_000;
/** A poll on this machine. It waits for no disk and no link. */
const POLL_MS = 10;
/** A member that is paused during a poll never answers. The next poll leaves it out. */
const STATUS_MS = 2_000;
/** A member fills each segment of its log in advance, and a test writes little. */
const SEGMENT_BYTES = 1024 * 1024;

/** The processes of a test cluster, their folder, and the network between them. */
export class Members implements Actions {
  readonly #folder = mkdtempSync(join(tmpdir(), "synod-test-"));
  readonly #nodes = new Map<string, ChildNode>();
  /** The port of each member's latest process. */
  readonly #ports = new Map<string, number>();
  readonly #links: { readonly from: string; readonly to: string; readonly relay: Relay }[] = [];
  #cutOff: readonly string[] = [];
  #isDestroyed = false;

  async start(...names: string[]): Promise<string[]> {
    for (const name of names) this.#nodes.set(name, new ChildNode(name, join(this.#folder, `${name}.log`), () => {}));
    for (const name of names) await this.#linkToPeers(name);
    const urls = await Promise.all(names.map(async (name) => `http://${await this.#relayTo(name).listen()}`));
    await Promise.all(names.map((name) => this.restart(name)));
    await bootstrapCluster({
      record: join(this.#folder, "bootstrap.json"),
      urls,
      fetch,
      files: new NodeFileSystem(),
      drawClusterId,
      now: () => performance.now(),
      pause,
      timeoutMs: HANGS_MS,
    });
    await this.leader();
    return urls;
  }

  /** A leader that was cut off or paused still claims its role for a while. So the whole majority must name it. */
  async leader(): Promise<string> {
    const deadline = performance.now() + HANGS_MS;
    while (performance.now() < deadline) {
      const urls = this.#majority().map((name) => `http://${HOST}:${this.#ports.get(name)}`);
      const statuses = await Promise.all(urls.map((url) => fetchStatus(url, STATUS_MS)));
      const leader = statuses.find((status) => status?.role === "leader");
      if (leader && statuses.every((status) => status?.leader === leader.name)) return leader.name;
      await pause(POLL_MS);
    }
    throw new SynodError("SYNOD_ERR_NO_LEADER", `No member became the leader within ${HANGS_MS} ms.`);
  }

  kill(name: string): Promise<void> {
    return this.#node(name).kill();
  }

  async restart(name: string): Promise<void> {
    const node = this.#node(name);
    if (node.alive) await node.kill();
    if (this.#isDestroyed) throw new SynodError("SYNOD_ERR_NODE_STATE", "The test cluster is closed.");
    const options: NodeOptions = {
      name,
      data: join(this.#folder, name),
      listen: `${HOST}:0`,
      peersFile: this.#peersFile(name),
      storage: { segmentBytes: SEGMENT_BYTES },
    };
    const command = [process.execPath, MEMBER_MAIN, JSON.stringify(options)];
    const url = await node.start({ command, env: process.env, readyTimeoutMs: HANGS_MS });
    this.#ports.set(name, Number(new URL(url).port));
  }

  pause(name: string): void {
    this.#node(name).pause();
  }

  resume(name: string): void {
    this.#node(name).resume();
  }

  partition(...names: string[]): void {
    const { size } = new Set(names.map((name) => this.#node(name)));
    if (size === 0 || size === this.#nodes.size)
      throw new SynodError("SYNOD_ERR_BAD_REQUEST", "A partition needs at least one member on each side.");
    this.#cut(names);
  }

  heal(): void {
    this.#cut([]);
  }

  async destroy(): Promise<void> {
    this.#isDestroyed = true;
    await Promise.all([...this.#nodes.values()].filter((node) => node.alive).map((node) => node.kill()));
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 });
  }

  #cut(names: readonly string[]): void {
    this.#cutOff = names;
    for (const { from, to, relay } of this.#links) relay.setCut(names.includes(from) !== names.includes(to));
  }

  /** The running members on the side of the partition that can elect a leader. */
  #majority(): string[] {
    const running = [...this.#nodes.keys()].filter((name) => this.#node(name).state === "running");
    const sides = Map.groupBy(running, (name) => this.#cutOff.includes(name));
    const majority = [...sides.values()].find((side) => side.length > this.#nodes.size / 2);
    if (majority !== undefined) return majority;
    const states = [...this.#nodes.values()].map(
      ({ name, state }) => `${name}: ${state}${this.#cutOff.includes(name) ? " and cut off" : ""}`,
    );
    throw new SynodError("SYNOD_ERR_NO_LEADER", `No majority can elect a leader (${states.join(", ")}).`);
  }

  /** Each member dials each peer through a relay of its own, so a partition can cut any pair. */
  async #linkToPeers(from: string): Promise<void> {
    const addresses: Record<string, string> = {};
    for (const to of this.#nodes.keys()) {
      if (to === from) continue;
      const relay = this.#relayTo(to);
      this.#links.push({ from, to, relay });
      addresses[to] = await relay.listen();
    }
    writeJson(this.#peersFile(from), addresses);
  }

  #relayTo(name: string): Relay {
    return new Relay(() => (this.#node(name).listening ? (this.#ports.get(name) ?? null) : null));
  }

  #peersFile(name: string): string {
    return join(this.#folder, `${name}-peers.json`);
  }

  #node(name: string): ChildNode {
    const node = this.#nodes.get(name);
    if (node !== undefined) return node;
    throw new SynodError(
      "SYNOD_ERR_NO_SUCH_NODE",
      `There is no member ${JSON.stringify(name)}. The members are ${[...this.#nodes.keys()].join(", ")}.`,
    );
  }
}
