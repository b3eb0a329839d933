import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { WebSocket, WebSocketServer } from "ws";
import { connect } from "../../net/connect.ts";
import type { Route } from "../../net/route.ts";
import { answerPings, BOUNDED_WEBSOCKET } from "../../net/memory-accounting/websocket.ts";
import type { TransportLimits } from "./limits.ts";

/** Creates every WebSocket of a transport, with the same options, and tracks which are still open. */
export class WsFactory {
  readonly #open = new Set<WebSocket>();
  readonly #server: WebSocketServer;
  readonly #common: { readonly perMessageDeflate: false; readonly maxPayload: number; readonly closeTimeout: number };
  #whenClosed: (() => void) | null = null;

  constructor(limits: TransportLimits) {
    this.#common = { perMessageDeflate: false, maxPayload: limits.frameBytes, closeTimeout: limits.closeTimeoutMs };
    this.#server = new WebSocketServer({
      ...this.#common,
      ...BOUNDED_WEBSOCKET,
      noServer: true,
      clientTracking: false,
    });
  }

  /** Opens a WebSocket to `url`. */
  connect(url: URL, route?: Route): WebSocket {
    // Use an all-zero WebSocket mask, which saves a copy of every frame. Masking only protects proxies from malicious
    // scripts in browsers, so members do not need it.
    const generateMask = (mask: Buffer): void => void mask.fill(0);
    const createConnection = () => connect(url, route);
    return this.#track(new WebSocket(url, { ...this.#common, createConnection, generateMask }));
  }

  /** Responds to an upgrade request. `opened` is called only if the request is valid. */
  accept(request: IncomingMessage, socket: Duplex, head: Buffer, opened: (ws: WebSocket) => void): void {
    this.#server.handleUpgrade(request, socket, head, (ws) => {
      answerPings(ws);
      opened(this.#track(ws));
    });
  }

  /**
   * Resolves when every WebSocket is closed. This takes at most `closeTimeoutMs` after all of them were told to close.
   */
  allClosed(): Promise<void> {
    if (this.#open.size === 0) return Promise.resolve();
    return new Promise((resolve) => (this.#whenClosed = resolve));
  }

  #track(ws: WebSocket): WebSocket {
    this.#open.add(ws);
    ws.on("error", () => {});
    ws.on("close", () => {
      this.#open.delete(ws);
      if (this.#open.size === 0) this.#whenClosed?.();
    });
    return ws;
  }
}
