import type { IncomingMessage } from "node:http";
import { connect, type LookupFunction, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { WebSocket, WebSocketServer } from "ws";
import { answerPings, BOUNDED_WEBSOCKET } from "../../net/ledger/websocket.ts";
import type { TransportLimits } from "./limits.ts";
import type { NameLookup } from "../../base/system/name-lookup.ts";

/** Peers authenticate with the cluster's key (`link-proof.ts`), and not with a certificate. */
const ANY_CERTIFICATE = { rejectUnauthorized: false, minVersion: "TLSv1.3" } as const;

/** Opens a TLS connection. The socket fails with a `SynodError` if the peer's certificate is not good enough. */
export type ConnectTls = (host: string, port: number, lookup: LookupFunction) => Socket;

/** Creates every WebSocket of a transport, with the same options, and tracks which are still open. */
export class WsFactory {
  readonly #open = new Set<WebSocket>();
  readonly #server: WebSocketServer;
  readonly #common: { readonly perMessageDeflate: false; readonly maxPayload: number; readonly closeTimeout: number };
  readonly #names: NameLookup;
  #whenClosed: (() => void) | null = null;

  constructor(limits: TransportLimits, names: NameLookup) {
    this.#names = names;
    this.#common = { perMessageDeflate: false, maxPayload: limits.frameBytes, closeTimeout: limits.closeTimeoutMs };
    this.#server = new WebSocketServer({
      ...this.#common,
      ...BOUNDED_WEBSOCKET,
      noServer: true,
      clientTracking: false,
    });
  }

  /** Opens a WebSocket to `url`. */
  connect(url: URL, connectTls?: ConnectTls, unixPeers = false): WebSocket {
    // Masking protects proxies from malicious scripts in browsers. Members do not need it, and a zero mask saves a copy
    // of every frame.
    const generateMask = (mask: Buffer): void => void mask.fill(0);
    const lookup = this.#names.forSocket;
    const host = url.hostname.replace(/^\[|\]$/g, "");
    const route = unixPeers ? { createConnection: () => connect(`${host}:${url.port || 80}`) } : { lookup };
    const socket =
      connectTls === undefined
        ? { ...ANY_CERTIFICATE, ...route }
        : { createConnection: () => connectTls(host, Number(url.port || 443), lookup) };
    return this.#track(new WebSocket(url, { ...this.#common, ...socket, generateMask }));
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
