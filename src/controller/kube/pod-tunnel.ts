import { type KubeConfig, PortForward } from "@kubernetes/client-node";
import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";

/**
 * A local port that is forwarded to a pod, as with `kubectl port-forward`: through the API server, with the permissions
 * of the kubeconfig's user.
 */
export class PodTunnel {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  static async open(config: KubeConfig, namespace: string, pod: string, port: number): Promise<PodTunnel> {
    const tunnel = new PodTunnel((socket) => {
      new PortForward(config).portForward(namespace, pod, [port], socket, null, socket).then(
        (found) => {
          const upstream = typeof found === "function" ? found() : found;
          upstream?.once("close", () => socket.end());
          // Without this, the connection to the API server would stay open for a minute, and keep the process alive.
          if (socket.closed) upstream?.terminate();
          else socket.once("close", () => upstream?.terminate());
        },
        // The pod may be gone, or the user may lack permission. The caller sees the connection close.
        () => void socket.destroy(),
      );
    });
    tunnel.#server.listen(0, "127.0.0.1");
    await once(tunnel.#server, "listening");
    return tunnel;
  }

  private constructor(connect: (socket: Socket) => void) {
    this.#server = createServer((socket) => {
      this.#sockets.add(socket);
      socket.on("error", () => {}).on("close", () => this.#sockets.delete(socket));
      connect(socket);
    });
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}
