import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { createServer as createHttpServer, type IncomingMessage } from "node:http";
import { isBuiltin } from "node:module";
import { type AddressInfo, connect, type Server, type Socket } from "node:net";
import { join } from "node:path";
import { connect as connectTls, createSecureContext, createServer, type TLSSocket } from "node:tls";
import { expect, it, onTestFinished } from "vitest";
import { ROOT } from "../../tools/programs.ts";
import {
  COMPILE_FLAGS,
  forceCollection,
  heapFlag,
  socketBelow,
  takeListener,
  takeParser,
  withSecureContext,
} from "../../src/net/node-internals.ts";
import { intermediate, server as leaf } from "../support/chain.ts";

const MODULE = "src/net/node-internals.ts";
const HAS_GLIBC = "glibcVersionRuntime" in (process.report.getReport() as { header: object }).header;
const MIB = 2 ** 20;
const REQUEST = "GET /sent HTTP/1.1\r\nHost: a\r\n\r\n";
const IDENTITY = { cert: leaf.cert, key: leaf.key };

/** Connects a client, and returns the server's end of the connection. */
async function accepted(server: Server, dial: (port: number, host: string) => Socket): Promise<Socket> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  const client = dial((server.address() as AddressInfo).port, "127.0.0.1").on("error", () => {});
  onTestFinished(() => {
    client.destroy();
    server.close();
  });
  return (await once(server, "connection"))[0];
}

const sendRequest = (port: number, host: string): Socket => connect(port, host).end(REQUEST);
const shakeHands = (port: number, host: string): Socket =>
  connectTls({ port, host, ...IDENTITY, rejectUnauthorized: false });

it("an HTTP server reads a connection only once `takeListener` hands it over", async () => {
  const server = createHttpServer();
  const handOver = takeListener(server);
  const socket = await accepted(server, sendRequest);
  await once(socket, "readable");
  expect(socket.readableLength).toBe(REQUEST.length);
  handOver(socket);
  expect((await once(server, "request"))[0].url).toBe("/sent");
});

it("the parser sees only the bytes that `takeParser` passes on, and has made the request when it returns", async () => {
  const requests: IncomingMessage[] = [];
  const server = createHttpServer((request) => requests.push(request));
  const { promise, resolve } = Promise.withResolvers<void>();
  server.on("connection", (socket) => {
    const parse = takeParser(socket, (bytes) => {
      parse(Buffer.from(String(bytes).replace("sent", "passed")));
      resolve(expect(requests.map(({ url, complete }) => [url, complete])).toEqual([["/passed", true]]));
    });
  });
  await accepted(server, sendRequest);
  await promise;
});

it("`socketBelow` finds the connection of a TLS socket", async () => {
  const server = createServer(IDENTITY);
  const socket = await accepted(server, shakeHands);
  expect(socketBelow((await once(server, "secureConnection"))[0])).toBe(socket);
});

it("a server trusts an intermediate CA without its root only through `withSecureContext`", async () => {
  const context = { ...IDENTITY, ca: intermediate.cert, allowPartialTrustChain: true };
  const plain = () => createServer({ ...context, requestCert: true, rejectUnauthorized: false });
  const trusts = async (server: Server): Promise<boolean> => {
    await accepted(server, shakeHands);
    return ((await once(server, "secureConnection"))[0] as TLSSocket).authorized;
  };
  expect(await trusts(withSecureContext(plain(), createSecureContext(context)))).toBe(true);
  // If this fails, Node.js has learned the option, and the function can go.
  expect(await trusts(plain())).toBe(false);
});

it("V8 knows each `heapFlag`, and takes it in MiB", () => {
  const young = [heapFlag("min-semi", 4 * MIB), heapFlag("max-semi", 4 * MIB)];
  const old = [heapFlag("initial-old", 64 * MIB), heapFlag("max-old", 100 * MIB)];
  const limit = "v8.getHeapStatistics().heap_size_limit";
  const { stdout, stderr } = spawnSync(process.execPath, [...young, ...old, "-p", limit]);
  expect(String(stderr)).toBe("");
  // The young generation has two halves, and as much as one of them for large objects.
  expect(Number(stdout)).toBe((100 + 3 * 4) * MIB);
});

it("`forceCollection` has freed unreachable buffers when it returns", () => {
  forceCollection();
  const buffers = Array.from({ length: 64 }, () => new ArrayBuffer(MIB));
  forceCollection();
  const before = process.memoryUsage().arrayBuffers;
  buffers.length = 0;
  forceCollection();
  expect(before - process.memoryUsage().arrayBuffers).toBeGreaterThan(60 * MIB);
});

it.runIf(HAS_GLIBC && isBuiltin("node:ffi"))(
  "`trimMalloc` calls glibc through `node:ffi`, and prints no warning",
  () => {
    const program = `import { trimMalloc } from ${JSON.stringify(join(ROOT, MODULE))}; console.log(trimMalloc());`;
    const outputOf = (...flags: string[]): string =>
      spawnSync(process.execPath, [...flags, "--input-type=module", "-e", program]).output.join("");
    expect([outputOf(), outputOf("--no-experimental-ffi")]).toEqual(["true\n", "false\n"]);
  },
);

it("`COMPILE_FLAGS` make V8 compile a function that was never called", () => {
  const program = ["--print-bytecode", "--print-bytecode-filter=unused", "-e", "function unused() {}"];
  const compiles = (...flags: string[]): boolean =>
    spawnSync(process.execPath, [...flags, ...program]).stdout.includes("bytecode for function: unused");
  expect([compiles(), compiles(...COMPILE_FLAGS)]).toEqual([false, true]);
});

it("`openDatabase` prints no warning, and hides none of the application's", () => {
  const program = `import { openDatabase } from ${JSON.stringify(join(ROOT, MODULE))};
    openDatabase(":memory:").close();
    process.emitWarning("mine");`;
  const { stderr } = spawnSync(process.execPath, ["--input-type=module", "-e", program]);
  expect(String(stderr).match(/\w*Warning: .*/g)).toEqual(["Warning: mine"]);
});

/** Each way to reach a private part of Node.js, with an example. */
const PRIVATE_USES: readonly (readonly [pattern: RegExp, example: string])[] = [
  [/[\w)\]?]\._[a-z]/, "socket._handle"],
  [/(\[|Reflect\.\w+\(.*, |Property\(.*, )"_[a-z]\w*"[\]),]/, 'Reflect.get(secure, "_parent")'],
  [/(\{|^) +_[a-z]\w*\??: .*[}]/m, "Object.assign(server, { _sharedCreds: context })"],
  [/process\.binding|internalBinding|getOwnPropertySymbols|Symbol\.for\("nodejs\.(?!util)/, 'process.binding("fs")'],
  [/"(node:)?_(http|tls|stream)_|"node:(ffi|sqlite|vm)"/, 'import "node:_http_common"'],
  [/setFlagsFromString|--expose-|--[\w${}-]+-space-size=/, "--min-semi-space-size=1"],
  [/new ChildProcess\b|\.(raw)?[lL]isteners\(|emitWarning =/, 'socket.listeners("data")'],
];

it("no other source reaches a private part", () => {
  for (const [pattern, example] of PRIVATE_USES) expect(example).toMatch(pattern);
  const uses = globSync("src/**/*.ts", { cwd: ROOT }).flatMap((file) => {
    const text = file === MODULE ? "" : readFileSync(join(ROOT, file), "utf8");
    return PRIVATE_USES.flatMap(([pattern]) => pattern.exec(text)?.map((use) => `${file}: ${use}`)[0] ?? []);
  });
  expect(uses).toEqual([]);
});
