import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { WebSocketServer } from "ws";
import { MAX_MESSAGE_BYTES, PROTOCOL_HEADER } from "../../api/client-protocol.ts";
import type { Service } from "../../api/service.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { badRequest } from "../../base/input/checks.ts";
import type { MemoryAccounting } from "../../net/memory-accounting/accounting.ts";
import { answerPings, BOUNDED_WEBSOCKET } from "../../net/memory-accounting/websocket.ts";
import { taskQueueOf } from "../../net/scheduler/task-queue.ts";
import { ClientLink, type LinkHost } from "./client-link.ts";
import { type AdmittedClient, revokedError } from "../gate/access-control.ts";
import { refuseSocket } from "./http-errors.ts";
import { handshakeHeaders, refuseCluster } from "./named-cluster.ts";
import { systemClock } from "../../base/system/system-clock.ts";

/**
 * How long a stopping member waits for its clients to move to other members. A slower client only sees a pause until it
 * has reconnected.
 */
const MOVE_MS = 500;
const MAX_LINK_WATCH_BYTES = 512 * 1024;
/** The time budget per turn of the event loop for sending changes to watches (rule 26, bounded work). */
const WATCHES_BUDGET_MS = 4;

/**
 * All client connections of a member. Replies that are ready in the same turn of the event loop, such as the replies
 * for one slot, go out together at the end of that turn.
 */
export class WebSocketEndpoint implements LinkHost {
  readonly #accounting: MemoryAccounting;
  readonly #server = new WebSocketServer({
    ...BOUNDED_WEBSOCKET,
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: MAX_MESSAGE_BYTES,
  });
  readonly #links = new Set<ClientLink>();
  readonly #probe: NodeJS.Timeout;
  #toFlush: ClientLink[] = [];
  /** Links that have changes waiting to be sent to their watches. */
  readonly #watching = new Set<ClientLink>();
  #leaving = false;

  constructor(service: Service, accounting: MemoryAccounting, probeMs: number) {
    this.#accounting = accounting;
    this.#server.on("wsClientError", ({ message }, socket) => {
      refuseSocket(socket, badRequest(`The WebSocket handshake is invalid: ${message}.`));
    });
    this.#server.on("headers", (lines) => lines.push(...handshakeHeaders(service)));
    this.#probe = setInterval(() => this.#probeAll(), probeMs).unref();
  }

  /** Accepts a client's WebSocket handshake. An invalid one gets an error response. */
  accept(request: IncomingMessage, socket: Duplex, head: Buffer, client: AdmittedClient): void {
    if (this.#leaving) return refuseSocket(socket, new SynodError("SYNOD_ERR_STOPPING"));
    const refusal = refuseProtocol(request) ?? refuseCluster(request, client.service.identity().cluster);
    if (refusal !== null) return refuseSocket(socket, refusal, handshakeHeaders(client.service));
    this.#server.handleUpgrade(request, socket, head, (webSocket) => {
      const link = new ClientLink(
        webSocket,
        this.#accounting.of(request.socket),
        this,
        client.service,
        taskQueueOf(request.socket),
      );
      // Count incoming bytes before the WebSocket library sees them, because it may deliver their message at once.
      socket.prependListener("data", (bytes: Buffer) => link.received(bytes.length));
      answerPings(webSocket);
      this.#links.add(link);
      webSocket.once(
        "close",
        client.onRevoked(() => link.stop(revokedError())),
      );
      webSocket.once("close", () => this.#links.delete(link));
    });
  }

  scheduleFlush(link: ClientLink): void {
    if (this.#toFlush.length === 0) process.nextTick(() => this.#flush());
    this.#toFlush.push(link);
  }

  scheduleWatches(link: ClientLink): void {
    if (this.#watching.size === 0) process.nextTick(() => this.#flushWatches());
    this.#watching.add(link);
  }

  get watchBytes(): number {
    return Math.min(MAX_LINK_WATCH_BYTES, (this.#accounting.limit - this.#accounting.kept) / 2 / this.#links.size);
  }

  /** As `Api.dismissClients`. */
  dismiss(): Promise<void> {
    this.#leaving = true;
    return new Promise((resolve) => {
      const cancel = systemClock.schedule(MOVE_MS, resolve);
      void Promise.all(Array.from(this.#links, (link) => link.dismiss()))
        .then(cancel)
        .then(resolve);
    });
  }

  /** Refuses new requests, answers the outstanding ones, and closes each connection after its last response. */
  close(): void {
    clearInterval(this.#probe);
    for (const link of this.#links) link.stop(new SynodError("SYNOD_ERR_STOPPING"));
  }

  #flush(): void {
    const links = this.#toFlush;
    this.#toFlush = [];
    for (const link of links) link.flush();
  }

  #flushWatches(): void {
    const untilMs = performance.now() + WATCHES_BUDGET_MS;
    for (const link of this.#watching) {
      this.#watching.delete(link);
      link.flush();
      if (performance.now() >= untilMs) break;
    }
    if (this.#watching.size > 0) setImmediate(() => this.#flushWatches());
  }

  #probeAll(): void {
    for (const link of this.#links) link.probe();
  }
}

/** The error for a client of protocol version 1, which would misread the times and authors in replies, or else null. */
function refuseProtocol({ headers }: IncomingMessage): SynodError | null {
  if (PROTOCOL_HEADER in headers) return null;
  const message = `This client is too old for the cluster, or a proxy has dropped its header ${PROTOCOL_HEADER}. Update the client, or let the proxy pass that header.`;
  return new SynodError("SYNOD_ERR_NO_UPGRADE", message);
}
