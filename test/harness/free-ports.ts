import { createServer } from "node:net";
import { findPorts, HOST } from "../../src/local/ports.ts";

/**
 * Ports that no other test gets while this process lives. A port looks free until its member listens, and again while
 * that member is down. So a probe alone would now and then give two tests the same one.
 */
export async function freePorts(count: number, host = HOST): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const [port] = (await findPorts(host, [null])) as [number];
    if (await claim(port)) ports.push(port);
  }
  return ports;
}

/** The kernel frees an abstract socket however its process ends. Only Linux has them, so elsewhere every claim succeeds. */
function claim(port: number): Promise<boolean> {
  if (process.platform !== "linux") return Promise.resolve(true);
  return new Promise((resolve, reject) => {
    const server = createServer().unref();
    server.once("error", (error: NodeJS.ErrnoException) =>
      error.code === "EADDRINUSE" ? resolve(false) : reject(error),
    );
    server.listen(`\0synod-test-port-${port}`, () => resolve(true));
  });
}
