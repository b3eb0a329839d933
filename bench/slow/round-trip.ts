import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { median } from "../load/latencies.ts";
import type { SlowNetwork } from "../../test/harness/process/slow-network.ts";

const PINGS = 15;

/** The median time of an echo through the network, in milliseconds. Timers make it longer than the one asked for. */
export async function measureRoundTrip(network: SlowNetwork): Promise<number> {
  const echo = createServer({ noDelay: true }, (socket) => socket.on("error", () => {}).pipe(socket));
  await once(echo.listen(0, "127.0.0.1"), "listening");
  const port = await network.proxy(() => (echo.address() as AddressInfo).port);
  const socket = connect({ host: "127.0.0.1", port, noDelay: true });
  const times: number[] = [];
  while (times.length < PINGS) {
    const sentMs = performance.now();
    socket.write("?");
    await once(socket, "data");
    times.push(performance.now() - sentMs);
  }
  socket.end();
  echo.close();
  return median(times);
}
