// How connections begin and end, through all layers of a real member: the listener, TLS, and each protocol.
// For a longer search, set SYNOD_OPENINGS to the number of connections for each opening, and vary SYNOD_SEED.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ConnectionOptions } from "node:tls";
import { expect, it, onTestFinished } from "vitest";
import { CLIENT_PATH, writeStatusRequest } from "../../../src/api/client-protocol.ts";
import { ByteWriter } from "../../../src/base/codec/byte-writer.ts";
import { STATE_VERSIONS, STORE_IDENTITY } from "../../../src/base/codec/formats.ts";
import { PEER_PATH } from "../../../src/engine/transport/address.ts";
import { encodeHello } from "../../../src/engine/transport/hello.ts";
import { LinkProof } from "../../../src/engine/transport/link-proof.ts";
import { memberId } from "../../../src/paxos/ids.ts";
import { parseKey } from "../../../src/security/cluster-key/key.ts";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { Flag, FrameType, PREFACE } from "../../harness/http2-frames.ts";
import { statusOf } from "../../harness/process/cluster.ts";
import { SYNOD } from "../../harness/process/separate-members.ts";
import { Program, Scratch } from "../../harness/program.ts";
import { SEED } from "../../harness/seed.ts";
import { root, server } from "../../support/chain.ts";
import { frame, request, requestBlock } from "../grpc/raw-client.ts";
import { message } from "../grpc/test-server.ts";
import { type Opening, openIntact, openRoughly } from "./rough-client.ts";
import { PROTOCOL_LINE } from "../../support/client-socket.ts";

const CONNECTIONS = Number(process.env["SYNOD_OPENINGS"] ?? 50);
const AT_ONCE = 10;
const KEY = "5a".repeat(32);
const TLS: ConnectionOptions = { ca: root.cert, cert: server.cert, key: server.key, servername: "localhost" };
/** A value that is larger than the pieces in which a `PacedSocket` passes bytes on. */
const VALUE = "dnZ2".repeat(2_500);

/** A line of the member's output that is neither a logged error, nor a stack trace or a warning of Node.js. */
const ORDINARY_LINE = /^$|^{"synod":"listening"|^{"level":(30|40|"info"|"warn"),/;

type Protocols = Record<string, readonly [bytes: Buffer, response: string]>;

const http = (line: string, body = "", headers = `content-length: ${body.length}`): Buffer =>
  Buffer.from(`${line} HTTP/1.1\r\nhost: localhost\r\n${headers}\r\n\r\n${body}`);

/** The handshake, and one binary message with a mask of zeros. */
function webSocket(path: string, first: Uint8Array): Buffer {
  const upgrade = `${PROTOCOL_LINE}connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13`;
  const { length } = first;
  const size = length < 126 ? [0x80 + length] : [0x80 + 126, length >> 8, length & 0xff];
  const handshake = http(`GET ${path}`, "", `${upgrade}\r\nsec-websocket-key: ${"A".repeat(22)}==`);
  return Buffer.concat([handshake, Buffer.of(0x82, ...size, 0, 0, 0, 0), first]);
}

/** The preface, the frames `before`, and a request on stream 1. */
function http2(path: string, body: Buffer, flags: number, type?: string, before: Buffer[] = []): Buffer {
  const call = [request(1, requestBlock(path, type)), frame(FrameType.data, flags, 1, body)];
  return Buffer.concat([PREFACE, frame(FrameType.settings, 0, 0), ...before, ...call]);
}

function ownProtocols(): Protocols {
  const status = new ByteWriter();
  writeStatusRequest(status, 1);
  return {
    put: [http("PUT /v1/kv/key", VALUE), "200 OK"],
    watch: [http("GET /v1/watch?key=key"), "200 OK"],
    "pipelined watches": [Buffer.concat([http("GET /v1/watch?key=a"), http("GET /v1/watch?key=b")]), "200 OK"],
    events: [http("GET /v1/events"), "200 OK"],
    client: [webSocket(CLIENT_PATH, status.finish()), "leader"],
  };
}

const PUT = JSON.stringify({ key: "a2V5", value: VALUE });
/** Protobuf: a `PutRequest` with a value of 8,192 bytes, and a `WatchRequest`, for the key "k". */
const GRPC_PUT = Buffer.concat([Buffer.from("0a016b128040", "hex"), Buffer.alloc(8_192)]);
const GRPC_WATCH = Buffer.from("0a030a016b", "hex");
/** The first bytes of the body of a gRPC response on stream 1: the end of a DATA frame's header, and a zero. */
const GRPC_RESPONSE = "\0\0\0\0\0\u0001\0\0\0\0";
/** Frames of an unknown type, which a server ignores. They are more than the buffer of a socket takes. */
const IGNORED = Array.from({ length: 10 }, () => frame(0xf0, 0, 0, Buffer.alloc(16_000)));

const ETCD_HTTP2: Protocols = {
  "long gRPC": [http2("/etcdserverpb.KV/Put", message(GRPC_PUT), Flag.endStream, undefined, IGNORED), GRPC_RESPONSE],
  "gRPC put": [http2("/etcdserverpb.KV/Put", message(GRPC_PUT), Flag.endStream), GRPC_RESPONSE],
  "gRPC watch": [http2("/etcdserverpb.Watch/Watch", message(GRPC_WATCH), 0), GRPC_RESPONSE],
  "JSON over HTTP/2": [http2("/v3/kv/put", Buffer.from(PUT), Flag.endStream, "application/json"), "revision"],
};
const ETCD_HTTP1: Protocols = {
  "JSON put": [http("POST /v3/kv/put", PUT), "revision"],
  "JSON watch": [http("POST /v3/watch", '{"create_request":{"key":"a2V5"}}'), "created"],
};

/** A link without a key begins with a hello, to which the member responds with its own. */
async function linkWithoutKey(port: number): Promise<Protocols> {
  const { id, cluster } = await statusOf({ name: "a", url: `http://127.0.0.1:${port}` });
  const { first: oldestVersion, newest: version } = STATE_VERSIONS;
  const peer = { memberId: memberId("b".repeat(32)), memberName: "b", boot: "1", version, oldestVersion };
  const hello = encodeHello({ ...peer, cluster: cluster ?? "", machine: STORE_IDENTITY.name }, memberId(id));
  return { link: [webSocket(PEER_PATH, hello), "SYND"] };
}

const QUESTION = new LinkProof(new KeyRing([parseKey(KEY, "KEY")]), true, null, new Uint8Array(32)).question();

function at(port: number, tls: ConnectionOptions | null, protocols: Protocols): Opening[] {
  return Object.entries(protocols).map(([name, [bytes, response]]) => ({ name, port, tls, bytes, response }));
}

/** Starts a member with a key and a certificate in `keys`. `flags` gets its directory and its two addresses. */
async function startMember(flags: (directory: string, own: string, etcd: string) => string) {
  const scratch = new Scratch();
  const directory = scratch.directory();
  const files = { current: KEY, "tls.pem": server.key + server.cert, "root.pem": root.cert };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text, { mode: 0o600 });
  const [own = 0, etcd = 0] = await freePorts(2);
  const member = new Program([...SYNOD, ...flags(directory, `127.0.0.1:${own}`, `127.0.0.1:${etcd}`).split(/\s+/)]);
  onTestFinished(async () => {
    member.child.kill("SIGKILL");
    await member.ended;
    await scratch.clean();
  });
  await member.says(/leaderReady/);
  return { member, own, etcd };
}

/** Each opening is served amid the rough connections, and the member then stops in good order, with one of each open. */
async function expectToSurvive(member: Program, openings: readonly Opening[]): Promise<void> {
  const random = new SeededRandom(SEED);
  const attack = async (): Promise<string> => {
    for (const opening of openings)
      for (let count = 0; count < CONNECTIONS; count += AT_ONCE) {
        const rough = Array.from({ length: AT_ONCE }, () => openRoughly(random.fork(), opening));
        const [received] = await Promise.all([
          openIntact(random.fork(), opening, count + AT_ONCE >= CONNECTIONS),
          ...rough,
        ]);
        if (!received.includes(opening.response)) return `${opening.name} got only ${JSON.stringify(received)}`;
      }
    return "done";
  };
  const outcome = await attack().catch(String);
  member.child.kill("SIGTERM");
  const exit = await member.ended;
  const complaints = member.output.split("\n").filter((line) => !ORDINARY_LINE.test(line));
  expect({ outcome, exit, complaints }).toEqual({ outcome: "done", exit: 0, complaints: [] });
}

const node = (directory: string, own: string): string =>
  `node --name a --data ${directory}/data --listen ${own} --peers a=${own}`;

it("no plain connection ends a member", async () => {
  const { member, own, etcd } = await startMember(
    (directory, own, etcd) => `${node(directory, own)} --without-key --etcd-listen ${etcd}`,
  );
  const protocols = { ...ownProtocols(), ...(await linkWithoutKey(own)) };
  await expectToSurvive(member, [...at(own, null, protocols), ...at(etcd, null, { ...ETCD_HTTP2, ...ETCD_HTTP1 })]);
});

it("no connection to ports with TLS ends a member", async () => {
  const { member, own, etcd } = await startMember(
    (directory, own, etcd) => `${node(directory, own)} --key-dir ${directory} --etcd-listen https://${etcd}`,
  );
  await expectToSurvive(member, [
    ...at(etcd, { ...TLS, ALPNProtocols: ["h2"] }, ETCD_HTTP2),
    ...at(etcd, TLS, ETCD_HTTP1),
    ...at(own, TLS, { ...ownProtocols(), link: [webSocket(PEER_PATH, QUESTION), "SYNP"] }),
    ...at(own, null, { probe: [http("GET /healthz"), "200 OK"] }),
  ]);
});

it("no connection to the peer port of `synod etcd`, which requires TLS, ends a member", async () => {
  const { member, own } = await startMember(
    (directory, own, etcd) => `etcd --data-dir ${directory}/data
      --listen-peer-urls https://${own} --initial-advertise-peer-urls https://${own}
      --listen-client-urls http://${etcd} --advertise-client-urls http://${etcd}
      --peer-cert-file ${directory}/tls.pem --peer-key-file ${directory}/tls.pem
      --peer-trusted-ca-file ${directory}/root.pem`,
  );
  await expectToSurvive(member, [
    ...at(own, TLS, { probe: [http("GET /healthz"), "200 OK"], link: [webSocket(PEER_PATH, QUESTION), "101 Switch"] }),
    ...at(own, null, { refused: [http("GET /healthz"), "SYNOD_ERR_TLS_REQUIRED"] }),
  ]);
});
