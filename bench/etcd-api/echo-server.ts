import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { type Call, type CallListener, Code } from "../../src/net/grpc/call.ts";
import { GrpcServer } from "../../src/net/grpc/server.ts";
import { MemoryAccounting } from "../../src/net/memory-accounting/accounting.ts";

const EMPTY = new Uint8Array();
/** A TTL of 100 s. Without one, the client reports that its lease is gone. */
const LEASE = Uint8Array.of(0x18, 100);

function serve(call: Call): CallListener {
  return {
    message: () => call.send(call.path.startsWith("/etcdserverpb.Lease/") ? LEASE : EMPTY),
    halfClosed: () => call.end(Code.ok),
    drained() {},
    closed() {},
  };
}

/** Starts a gRPC server in this process that responds at once. */
export async function startEchoServer(): Promise<{ readonly url: string; close(): Promise<void> }> {
  const grpc = new GrpcServer(serve, { maxMessageBytes: 2 ** 21, accounting: new MemoryAccounting(2 ** 28) });
  const listener = createServer((socket) => grpc.accept(socket, { grpc: true, http: (_, other) => other.destroy() }));
  await once(listener.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(listener.address() as AddressInfo).port}`,
    close() {
      listener.close();
      return grpc.close();
    },
  };
}
