import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { onTestFinished } from "vitest";

/** Counts the bytes that a local server sends. If `losesAnswer` says so, it breaks the connection instead. */
export async function tcpProxy(port: number, losesAnswer = () => false): Promise<{ url: string; bytes: number }> {
  const proxy = { url: "", bytes: 0 };
  async function* pass(answers: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const answer of answers) {
      if (losesAnswer()) throw new Error("The answer is lost.");
      proxy.bytes += answer.length;
      yield answer;
    }
  }
  const server = createServer({ noDelay: true }, (socket) =>
    pipeline(socket, connect({ port, host: "127.0.0.1", noDelay: true }), pass, socket, () => socket.destroy()),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  proxy.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return proxy;
}
