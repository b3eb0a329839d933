import { once } from "node:events";
import { type ClientHttp2Session, connect } from "node:http2";
import { setTimeout as pause } from "node:timers/promises";
import { WebSocket } from "ws";
import { CLIENT_PATH, writeReadRequest } from "../../src/api/protocol.ts";
import { ByteWriter } from "../../src/base/codec/byte-writer.ts";
import { METHODS } from "../../src/server/etcd/router.ts";
import { encode } from "../../src/server/etcd/proto/schema.ts";
import { keysWithPrefix } from "../../src/state/key-range.ts";

/** The store has this many small keys under `m/`, and one value of 1,000 KiB at `large`. */
export const SMALL_KEYS = 20_000;

export interface Attack {
  /** `own`: the attack uses synod's own port, so etcd is not measured. */
  readonly port: "etcd" | "own";
  /** One round against one member. The attacker repeats it against all members at once. */
  round(url: string): Promise<void>;
}

const bytes = (text: string): Buffer => Buffer.from(text);
const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));
const SMALL = { key: bytes("m/"), range_end: bytes("m0") };
const BY_VALUE = { ...SMALL, sort_order: 2, sort_target: 4, limit: 10 };
const ALL_EXIST = { ...SMALL, target: 0, result: 1, version: 0 };

export const ATTACKS: Readonly<Record<string, Attack>> = {
  none: { port: "etcd", round: () => pause(1_000) },
  "sorted-ranges": calls(1, 200, "KV/Range", BY_VALUE),
  "many-connections": calls(100, 2, "KV/Range", BY_VALUE),
  "whole-ranges": calls(1, 50, "KV/Range", SMALL),
  "large-reads": calls(1, 200, "KV/Range", { key: bytes("large") }),
  "read-compares": calls(1, 20, "KV/Txn", { compare: times(128, () => ALL_EXIST) }),
  "write-compares": calls(1, 20, "KV/Txn", {
    compare: [ALL_EXIST, ALL_EXIST],
    success: [{ request_put: { key: bytes("attacker") } }],
  }),
  "small-puts": calls(10, 200, "KV/Put", { key: bytes("attacker") }),
  "large-puts": calls(1, 20, "KV/Put", { key: bytes("attacker"), value: Buffer.alloc(1_000 * 1024) }),
  hashes: calls(1, 10, "Maintenance/HashKV", {}),
  watches: { port: "etcd", round: openAndDropWatches },
  "packed-ranges": { port: "own", round: sendPackedRanges },
};

/** Sends a request `count` times at once on each of several connections, and throws the responses away. */
function calls(connections: number, count: number, method: string, request: object): Attack {
  const onOne = async (url: string): Promise<void> => {
    const session = connect(url).on("error", () => {});
    await Promise.all(times(count, () => send(session, method, [request])));
    session.destroy();
  };
  return { port: "etcd", round: async (url) => void (await Promise.all(times(connections, () => onOne(url)))) };
}

/** Resolves when the call is over. */
function send(session: ClientHttp2Session, name: string, requests: readonly object[]): Promise<void> {
  const method = METHODS.find(({ path }) => path.endsWith(`.${name}`));
  if (method === undefined) throw new RangeError(`There is no method ${name}.`);
  const frames = requests.flatMap((request) => {
    const [prefix, message] = [Buffer.alloc(5), encode(method.request, request)];
    prefix.writeUInt32BE(message.length, 1);
    return [prefix, message];
  });
  const headers = { ":method": "POST", ":path": method.path, "content-type": "application/grpc", te: "trailers" };
  const stream = session.request(headers).on("error", () => {});
  stream.resume().end(Buffer.concat(frames));
  return new Promise((resolve) => stream.once("close", resolve));
}

/** All ranges have the same start, and contain the key that the well-behaved client writes. */
async function openAndDropWatches(url: string): Promise<void> {
  const session = connect(url).on("error", () => {});
  const requests = times(5_000, (index) => ({ create_request: { key: bytes("n"), range_end: bytes(`o${index}`) } }));
  await Promise.race([send(session, "Watch/Watch", requests), pause(2_000)]);
  session.destroy();
}

async function sendPackedRanges(url: string): Promise<void> {
  const socket = new WebSocket(`${url}${CLIENT_PATH}`).on("error", () => {});
  await once(socket, "open");
  const writer = new ByteWriter();
  const query = { type: "range", ...keysWithPrefix(bytes("m/")), revision: 0, limit: 10_000 } as const;
  for (let id = 1; id <= 4_000; id++) writeReadRequest(writer, id, query, "local");
  socket.send(writer.finish());
  await pause(2_000);
  socket.terminate();
}
