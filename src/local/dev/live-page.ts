import type { FastifyInstance } from "fastify";
import { sendPage } from "../../server/http/page.ts";
import type { ServiceEvent, Status } from "../../api/service.ts";
import { SynodClient } from "../../client/client.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { DevFollower } from "./dev-follower.ts";
import { promisedBy, roleOf, type ViewNode } from "./dev-view.ts";
import { STEPS, withEvents } from "../../page/live/elections.ts";
import {
  type LiveEvent,
  type LiveNode,
  type LiveState,
  MAX_RECEIPTS,
  type Receipt,
} from "../../page/live/live-state.ts";
import type { LiveNodes, LocalNode } from "../local-node.ts";

/** The most event streams served at once. Each browser window needs one, and a browser opens up to six per address. */
const MAX_STREAMS = 32;
/** The page writes this key ten times a second, to show when writes stop. */
const KEY = "synod-page/heartbeat";
const WRITE_TIMEOUT_MS = 5_000;
/** The timeout for reading a write back. It should outlast another election. */
const CHECK_TIMEOUT_MS = 30_000;
const WRITE_EVERY_MS = 100;

export interface LivePageOptions extends Pick<LiveState, "isPlayground"> {
  /** The actions available in the node's current state: `POST /nodes/NAME/ACTION`. */
  actionsOf(node: LocalNode): readonly string[];
}

type Listener = (news: Partial<LiveState>) => void;

/** Serves the web page that shows a running cluster. Follows the nodes' events only while a browser has it open. */
export class LivePage {
  readonly #cluster: LiveNodes;
  readonly #options: LivePageOptions;
  readonly #listeners = new Set<Listener>();
  #follower: DevFollower | null = null;
  /** The latest events, for pages that open later. */
  #events: readonly LiveEvent[] = [];
  #connected: { readonly endpoints: string; readonly client: SynodClient } | null = null;

  constructor(cluster: LiveNodes, options: LivePageOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  /**
   * - `GET /`: the page; `GET /talk`: the slides of the talk
   * - `GET /live`: the nodes and their events, as server-sent events
   * - `POST /live/writes`: writes one key, and responds when the cluster has acknowledged it
   * - `POST /live/checks`: reads such writes back
   */
  addRoutes(app: FastifyInstance): void {
    app.get("/", sendPage("page.html"));
    app.get("/talk", sendPage("talk.html"));
    app.get("/live", (_request, reply) => {
      if (this.#listeners.size >= MAX_STREAMS) throw new SynodError("SYNOD_ERR_BUSY", "Too many pages are open.");
      reply.hijack();
      reply.raw.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-store" });
      const send: Listener = (news) => {
        // Disconnect a window that has stopped reading. It reconnects when it wakes up.
        if (reply.raw.writableNeedDrain) reply.raw.destroy();
        else reply.raw.write(`data: ${JSON.stringify(news)}\n\n`);
      };
      reply.raw.on("close", () => this.#leave(send));
      this.#join(send);
    });
    // Hedge the write, because one that was forwarded to a paused leader can wait for its full timeout, long after a
    // new leader is ready.
    app.post("/live/writes", () => hedge(() => this.#write(), WRITE_EVERY_MS));
    app.post("/live/checks", async ({ body }) => {
      if (!Array.isArray(body) || body.length > MAX_RECEIPTS || !body.every(isReceipt))
        throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Send a list of at most ${MAX_RECEIPTS} receipts.`);
      const found = await Promise.all(body.map((receipt) => this.#isStored(receipt)));
      return { isComplete: found.every(Boolean) };
    });
  }

  async #write(): Promise<Receipt> {
    const value = crypto.randomUUID();
    const { revision } = await this.#connect().put(KEY, value, { timeoutMs: WRITE_TIMEOUT_MS });
    return { revision, value };
  }

  async #isStored({ revision, value }: Receipt): Promise<boolean> {
    const entry = await this.#connect().get(KEY, { revision, timeoutMs: CHECK_TIMEOUT_MS });
    return entry?.value === value;
  }

  /** The client is replaced when the members change, because its endpoints are fixed. */
  #connect(): SynodClient {
    const endpoints = this.#cluster
      .list()
      .map(({ url }) => url)
      .join();
    if (this.#connected?.endpoints !== endpoints) {
      void this.#connected?.client.close();
      this.#connected = { endpoints, client: new SynodClient({ endpoints: [endpoints] }) };
      // Silence the client's warnings, because the page itself shows an outage.
      this.#connected.client.on("warning", () => {});
    }
    return this.#connected.client;
  }

  async close(): Promise<void> {
    this.#follower?.close();
    this.#follower = null;
    await this.#connected?.client.close();
  }

  #join(listener: Listener): void {
    this.#listeners.add(listener);
    this.#follower ??= new DevFollower(
      this.#cluster,
      () => this.#tell(this.#nodes()),
      (events) => this.#hear(events.flatMap(liveEvent)),
    );
    listener({ ...this.#nodes(), events: this.#events, isPlayground: this.#options.isPlayground });
  }

  #leave(listener: Listener): void {
    this.#listeners.delete(listener);
    if (this.#listeners.size > 0) return;
    this.#follower?.close();
    this.#follower = null;
    // Drop the cached events. When a page opens again, its new `DevFollower` fetches them from the nodes.
    this.#events = [];
  }

  #hear(events: readonly LiveEvent[]): void {
    if (events.length === 0) return;
    this.#events = withEvents(this.#events, events);
    this.#tell({ events: this.#events });
  }

  /** Nothing until all nodes were asked, because the page would take the missing statuses for an outage. */
  #nodes(): Partial<LiveState> {
    if (this.#follower?.hasAskedAll !== true) return {};
    const nodes = this.#follower.nodes();
    const statuses = nodes.flatMap(({ status }) => status ?? []).sort((a, b) => b.applied - a.applied);
    return { nodes: nodes.map((node) => ({ ...liveNode(node, statuses), actions: this.#options.actionsOf(node) })) };
  }

  #tell(news: Partial<LiveState>): void {
    for (const listener of this.#listeners) listener(news);
  }
}

/** `statuses` are those of all nodes, with the most advanced first. */
function liveNode(node: ViewNode, statuses: readonly Status[]): Omit<LiveNode, "actions"> {
  const { name, state, status } = node;
  const voters = statuses[0]?.configuration.voters ?? [];
  // A node that is no voter counts as a learner, even while it is down, joins or leaves.
  const role = voters.length === 0 || voters.some((voter) => voter.name === name) ? roleOf(node) : "learner";
  const isLinked = statuses.some(({ peers }) => peers.some((peer) => peer.name === name && peer.link === "up"));
  return { name, state, role, round: status?.ballot.round ?? 0, isLinked };
}

/** The event as the page needs it; nothing if it is no step of an election. */
export function liveEvent(event: ServiceEvent): LiveEvent[] {
  const { memberName, type } = event;
  if (!STEPS.includes(type)) return [];
  const ballot = event["ballot"] as Status["ballot"];
  const named = { ...ballot, memberName: ballot.memberName ?? "A former member" };
  return [{ node: memberName, type, ballot: named, promisedBy: promisedBy(event) }];
}

function isReceipt(receipt: Partial<Receipt> | null): receipt is Receipt {
  return Number.isSafeInteger(receipt?.revision) && typeof receipt?.value === "string";
}

/**
 * Starts `attempt` now and again every `everyMs`, and settles with the outcome of the first to finish. Attempts must
 * have a timeout, which bounds their number.
 */
export function hedge<T>(attempt: () => Promise<T>, everyMs: number): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const start = (): void => void Promise.resolve().then(attempt).then(resolve, reject);
  const timer = setInterval(start, everyMs);
  start();
  return promise.finally(() => clearInterval(timer));
}
