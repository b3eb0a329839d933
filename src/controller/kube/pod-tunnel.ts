import { type KubeConfig, PortForward } from "@kubernetes/client-node";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { PassThrough, type Readable, type Writable } from "node:stream";
import type WebSocket from "ws";
import { backgroundClock } from "../../base/system/system-clock.ts";
import { backOffMs } from "../../base/time/back-off.ts";

/** The pause between port-forwards while they fail. All callers share it, so together they cannot flood the server. */
const BACK_OFF = { firstMs: 50, mostMs: 1_000 };

/** Runs one port-forward, and settles when it has ended. `left` is aborted when the local client disconnects. */
type Forward = (input: Readable, output: Writable, left: AbortSignal) => Promise<void>;

/**
 * A local port that is forwarded to a pod, as with `kubectl port-forward`: through the API server, with the permissions
 * of the kubeconfig's user.
 */
export class PodTunnel {
  readonly #server = createServer((socket) => this.#accept(socket));
  readonly #forward: Forward;
  readonly #sockets = new Set<Socket>();
  /** The local connections that wait out the back-off after a failed port-forward, each with the bytes it has sent. */
  readonly #waiting = new Map<Socket, Readable>();
  #failures = 0;
  #cancelPause: (() => void) | null = null;

  static async open(config: KubeConfig, namespace: string, pod: string, port: number): Promise<PodTunnel> {
    const tunnel = new PodTunnel(async (input, output, signal) => {
      // Abort the port-forward request when the local client leaves, or such requests would pile up on a busy API
      // server.
      const abortable = Object.create(config) as KubeConfig;
      abortable.applyToHTTPSOptions = (options) => config.applyToHTTPSOptions(Object.assign(options, { signal }));
      const forward = new PortForward(abortable);
      const upstream = (await forward.portForward(namespace, pod, [port], output, null, input)) as WebSocket;
      // Apply backpressure, or a large response would pile up in memory while the local client is slow.
      upstream.on("message", () => output.writableNeedDrain && upstream.pause());
      output.on("drain", () => upstream.resume());
      await once(upstream, "close", { signal }).finally(() => upstream.terminate());
    });
    await once(tunnel.#server.listen(0, "127.0.0.1"), "listening");
    return tunnel;
  }

  private constructor(forward: Forward) {
    this.#forward = forward;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #accept(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("error", () => {});
    socket.on("close", () => {
      this.#sockets.delete(socket);
      this.#waiting.delete(socket);
    });
    // Start reading at once, because an unread socket does not notice that its client has disconnected.
    this.#waiting.set(socket, socket.pipe(new PassThrough()));
    if (this.#cancelPause === null) this.#admit();
  }

  #admit(): void {
    this.#cancelPause?.();
    this.#cancelPause = null;
    for (const [socket, input] of this.#waiting) {
      this.#waiting.delete(socket);
      void this.#connect(socket, input);
      if (this.#failures === 0) continue;
      const pauseMs = backOffMs(BACK_OFF, this.#failures, backgroundClock.random());
      this.#cancelPause = backgroundClock.schedule(pauseMs, () => this.#admit());
      return;
    }
  }

  async #connect(socket: Socket, input: Readable): Promise<void> {
    const left = new AbortController();
    socket.once("close", () => left.abort());
    const output = new PassThrough().on("error", () => {});
    output.pipe(socket);
    output.once("data", () => {
      this.#failures = 0;
      this.#admit();
    });
    // If the port-forward fails (the pod is gone, or permission is missing), the local client just sees a close.
    await this.#forward(input, output, left.signal).catch(() => {});
    if (output.readableDidRead || !socket.readable) return void output.end();
    this.#failures += 1;
    for (const caller of [socket, ...this.#waiting.keys()]) caller.destroy();
  }
}
