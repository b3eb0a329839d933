import { expect, it } from "vitest";
import { refusedFiles } from "./lint.ts";

/** The usual ways to reach what Node.js or a library does not document. */
const REFUSED = [
  "use(socket._handle);",
  'use(socket["_handle"]);',
  "use(socket[`_${name}`]);",
  'Reflect.get(socket, "_parent");',
  "Object.assign(server, { _sharedCreds: context });",
  "export const { _handle: handle } = socket;",
  "Socket.prototype.read = read;",
  'Object.defineProperty(Socket.prototype, "read", read);',
  "Object.assign(Socket.prototype, methods);",
  "socket.emit = emit;",
  "process.emitWarning = ignore;",
  "Object.assign(process, { emitWarning });",
  'export * from "node:_http_common";',
  'export * from "_http_common";',
  'await import("node:ffi");',
  'export * from "koffi";',
  'process.getBuiltinModule("node:_http_common");',
  'process.binding("fs");',
  "process.dlopen(library, path);",
  'v8.setFlagsFromString("--expose-gc");',
  'export { setFlagsFromString } from "node:v8";',
  "Object.getOwnPropertySymbols(socket);",
  'socket.listeners("data");',
  'socket.rawListeners("data");',
  "use(new ChildProcess());",
  "use(socket._handle); // oxlint-disable-line no-underscore-dangle",
  "// eslint-disable-next-line no-restricted-properties\nprocess.binding(name);",
  "/* oxlint-disable synod/documented-apis */\nprocess.emitWarning = ignore;",
  "/* oxlint-disable */\nprocess.emitWarning = ignore;",
];
const ALLOWED = ["use(socket.bytesRead);", "export class Sink extends Writable {\n  _write() {}\n}"];

/** An override replaces a rule's options, so these are one of each kind: plain, with banned globals, and exempt. */
const PLACES = ["src/net", "src/client", "src/simulation/simulator/command", "src/console", "src", "bin"];

it("lint refuses the usual ways to undocumented APIs, in every kind of directory", () => {
  const examples = PLACES.flatMap((place) =>
    [...REFUSED, ...ALLOWED].map((code, index) => ({ code, file: `${place}/example-${index}.ts` })),
  );
  const refused = refusedFiles(examples, /synod|no-restricted-(imports|properties)|underscore|abusive/);
  expect(examples.filter(({ file, code }) => refused.has(file) !== REFUSED.includes(code))).toEqual([]);
});
