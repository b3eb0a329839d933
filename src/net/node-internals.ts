// All that synod takes from Node.js beyond its documented, stable API. Any release may change these, so each has a test
// in node-internals.test.ts. The functions load Node's modules on demand, because short commands import this file too.
import type { Server, Socket } from "node:net";
import type { DatabaseSync } from "node:sqlite";
import type { SecureContext, Server as TlsServer, TLSSocket } from "node:tls";

/** Takes over the connections of `server`. Returns a function that hands a connection to Node's own listener. */
export function takeListener(server: Server): (socket: Socket) => void {
  const listeners = server.listeners("connection");
  server.removeAllListeners("connection");
  return (socket) => listeners.forEach((listener) => listener.call(server, socket));
}

/**
 * Gives the bytes of a connection to `onData`, just after an HTTP server has got it. Returns a function that passes
 * bytes to Node's parser. The parser reads from the socket directly until somebody adds a listener for data.
 */
export function takeParser(socket: Socket, onData: (bytes: Buffer) => void): (bytes: Buffer) => void {
  const parse = socket.listeners("data").at(-1) as (bytes: Buffer) => void;
  socket.off("data", parse).on("data", onData);
  return parse;
}

/** The connection that carries `secure`. The clients of a Unix socket have no addresses that would tell them apart. */
export function socketBelow(secure: TLSSocket): Socket {
  return Reflect.get(secure, "_parent") as Socket;
}

/** Node's server drops `allowPartialTrustChain`, and has no option that takes a finished context. */
export function withSecureContext(server: TlsServer, context: SecureContext): TlsServer {
  return Object.assign(server, { _sharedCreds: context });
}

/** V8's flag for a size of the heap. Node.js documents only the two upper limits. */
export function heapFlag(space: "min-semi" | "max-semi" | "initial-old" | "max-old", bytes: number): string {
  return `--${space}-space-size=${Math.ceil(bytes / 2 ** 20)}`;
}

/**
 * V8 compiles a function at its first call, and drops its code after a long rest. So writes would wait for the compiler
 * in nearly every election. These flags make V8 compile all at the start and keep it, which takes about 5 MiB.
 */
export const COMPILE_FLAGS = ["--no-lazy", "--no-flush-bytecode"] as const;

let collect: NodeJS.GCFunction | undefined;

/** Frees all unreachable objects and their buffers now. */
export function forceCollection(): void {
  if (collect === undefined) {
    // Node.js exposes this function only behind a flag, which takes effect in new contexts.
    process.getBuiltinModule("node:v8").setFlagsFromString("--expose-gc");
    collect = process.getBuiltinModule("node:vm").runInNewContext("gc") as NodeJS.GCFunction;
  }
  collect();
  // Another thread frees the buffers, and it may be slow. The next collection waits for that.
  collect({ type: "minor" });
}

let trim: (() => unknown) | null | undefined;

/**
 * Returns the holes in the heap of glibc's allocator to the system. A burst of small buffers leaves up to 150 MiB of
 * them, and neither the store nor the JavaScript heap can use that memory. Returns false without glibc or `node:ffi`.
 */
export function trimMalloc(): boolean {
  if (trim === undefined) trim = findTrim();
  trim?.();
  return trim !== null;
}

function findTrim(): (() => unknown) | null {
  try {
    const signatures = { malloc_trim: { arguments: ["uint64"], return: "int32" } } as const;
    const { functions } = quietly(() => process.getBuiltinModule("node:ffi").dlopen(null, signatures));
    return () => functions.malloc_trim(0n);
  } catch {
    return null;
  }
}

/** Opens an SQLite database that never waits for a lock. */
export function openDatabase(path: string): DatabaseSync {
  return quietly(() => new (process.getBuiltinModule("node:sqlite").DatabaseSync)(path, { timeout: 0 }));
}

/** Node.js warns that a module is experimental. That would land in a log of JSON lines, or in a command's output. */
function quietly<T>(load: () => T): T {
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    return load();
  } finally {
    process.emitWarning = emitWarning;
  }
}
