import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";

export interface Traffic extends Disposable {
  readonly url: string;
  /** In both directions. */
  bytes: number;
  /** How often a connection has sent after it had received. Requests that leave together count once. */
  roundTrips: number;
}

/** Starts a proxy that counts what passes between clients and the member at `target`. */
export async function countTraffic(target: string): Promise<Traffic> {
  const { hostname: host, port } = new URL(target);
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host, port: Number(port), noDelay: true });
    let isSending = false;
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      from.on("data", ({ length }) => {
        traffic.bytes += length;
        if (from === near && !isSending) traffic.roundTrips += 1;
        isSending = from === near;
      });
      from.on("error", () => to.destroy()).pipe(to);
    }
  });
  await once(server.listen(0, host), "listening");
  const url = `http://${host}:${(server.address() as AddressInfo).port}`;
  const traffic = { url, bytes: 0, roundTrips: 0, [Symbol.dispose]: () => void server.close() };
  return traffic;
}
