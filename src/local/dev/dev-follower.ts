import type { ServiceEvent, Status } from "../../api/service.ts";
import type { ViewNode } from "./dev-view.ts";
import { EventOrder } from "./event-order.ts";
import { followStream } from "../../client/admin/event-stream.ts";
import type { LiveNodes, LocalNode } from "../local-node.ts";
import { fetchStatus } from "../../engine/calls/member-client.ts";
import { connectLimitMs } from "../../client/connect-timeouts.ts";

const REFRESH_MS = 1_000;
/** A node that does not respond in time is shown without numbers, so that a paused one does not stall the view. */
const STATUS_TIMEOUT_MS = 800;

/** Follows the events and the status of every node across restarts, for the view. */
export class DevFollower {
  readonly #cluster: LiveNodes;
  readonly #onStatus: () => void;
  readonly #order: EventOrder;
  readonly #closing = new AbortController();
  /** By node name: the latest status, the process that reported it (see `bootOf`), and how long the request took. */
  readonly #statuses = new Map<string, Readonly<{ boot: string; status: Status | null; tookMs: number }>>();
  /** By node name: the process (see `bootOf`) whose event stream is open. A restarted node needs a new stream. */
  readonly #followed = new Map<string, string>();
  /** By node name: the id of the last event received, from which a broken event stream resumes. */
  readonly #lastEvents = new Map<string, string>();
  /** Names of the nodes with a status request in progress. */
  readonly #asking = new Set<string>();
  readonly #timer: NodeJS.Timeout;
  readonly #onChange = (): void => this.#refresh();

  constructor(cluster: LiveNodes, onStatus: () => void, onEvents: (events: readonly ServiceEvent[]) => void) {
    this.#cluster = cluster;
    this.#onStatus = onStatus;
    this.#order = new EventOrder(onEvents);
    this.#timer = setInterval(() => this.#refresh(), REFRESH_MS);
    cluster.on("change", this.#onChange);
    this.#refresh();
  }

  nodes(): ViewNode[] {
    const statusOf = (node: LocalNode): Status | null => {
      const latest = this.#statuses.get(node.name);
      // Ignore a status from before the node's last restart.
      return node.state === "running" && latest?.boot === bootOf(node) ? latest.status : null;
    };
    return this.#cluster.list().map((node) => ({ ...node, status: statusOf(node) }));
  }

  /** False while a node's first status request is in progress. That node would look as if it did not answer. */
  get hasAskedAll(): boolean {
    return this.#cluster.reachable().every(({ name }) => this.#statuses.has(name));
  }

  /** Closes the streams and delivers the events received so far. */
  close(): void {
    clearInterval(this.#timer);
    this.#cluster.off("change", this.#onChange);
    this.#closing.abort();
    this.#order.flush();
  }

  #refresh(): void {
    for (const node of this.#cluster.reachable()) {
      this.#follow(node);
      void this.#ask(node);
    }
    this.#onStatus();
  }

  async #ask(node: LocalNode): Promise<void> {
    if (this.#asking.has(node.name)) return;
    this.#asking.add(node.name);
    const limitMs = connectLimitMs(STATUS_TIMEOUT_MS, this.#statuses.get(node.name)?.tookMs ?? 0);
    const startMs = performance.now();
    const status = await fetchStatus(node.url, limitMs, { signal: this.#closing.signal });
    this.#asking.delete(node.name);
    if (this.#closing.signal.aborted) return;
    this.#statuses.set(node.name, { boot: bootOf(node), status, tookMs: performance.now() - startMs });
    this.#onStatus();
  }

  #follow(node: LocalNode): void {
    const boot = bootOf(node);
    if (this.#followed.get(node.name) === boot) return;
    this.#followed.set(node.name, boot);
    const ended = followStream({
      url: new URL("/v1/events", node.url).href,
      lastEventId: this.#lastEvents.get(node.name) ?? "0",
      signal: this.#closing.signal,
      onEvent: ({ id, data }) => this.#take(node, id, data),
    });
    void ended.then(() => {
      if (this.#followed.get(node.name) === boot) this.#followed.delete(node.name);
    });
  }

  #take(node: LocalNode, id: string, data: string): void {
    if (id !== "") this.#lastEvents.set(node.name, id);
    const event = parseEvent(data);
    if (event === null) return;
    this.#order.add(event);
    void this.#ask(node);
  }
}

/** Identifies one run of a node. The result changes with a new process or a new address. */
function bootOf({ pid, url }: LocalNode): string {
  return `${pid} ${url}`;
}

function parseEvent(data: string): ServiceEvent | null {
  try {
    const value = JSON.parse(data) as Partial<ServiceEvent> | null;
    const whole =
      typeof value?.type === "string" && typeof value.memberName === "string" && typeof value.timeMs === "number";
    return whole ? (value as ServiceEvent) : null;
  } catch {
    return null;
  }
}
