import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { defaultCredentials } from "../../src/security/credentials/credentials.ts";
import { dial } from "../../src/security/credentials/dial.ts";
import type { Prepared, Visit } from "./protocol.ts";
import { etcdTls } from "./etcd-tls.ts";

/** The status line of a response, and the code or message of an error. */
const ANSWER = /HTTP\/1\.1 (?:2\d\d|\d+[^]{0,600}?(SYNOD_ERR_\w+|"message":"[^"]{0,80}))/g;

/** A request of HTTP/1.1, whose copies are pipelined. `fetch` would wait for each answer, and read it. */
export function pipelined(port: "url" | "etcd", line: string, body = ""): Prepared {
  const bodyBytes = Buffer.from(body);
  const send = async (visit: Visit): Promise<void> => {
    const url = new URL(visit.member[port] ?? "");
    const { socket, headers } = await open(url, port === "url", visit.signal).catch(() => ({
      socket: null,
      headers: {},
    }));
    if (socket === null) return;
    const fields = Object.entries({ host: url.host, "content-length": bodyBytes.length, ...headers });
    const head = `${line} HTTP/1.1\r\n${fields.map(([name, value]) => `${name}: ${value}\r\n`).join("")}`;
    socket.cork();
    for (let copy = 1; copy <= visit.copies; copy++) {
      socket.write(`${head}${copy === visit.copies ? "connection: close\r\n" : ""}\r\n`);
      socket.write(bodyBytes);
    }
    socket.uncork();
    if (visit.reads) socket.on("data", (bytes: Buffer) => read(bytes, visit));
    visit.signal.addEventListener("abort", () => socket.destroy());
    if (visit.signal.aborted) socket.destroy();
    await new Promise((resolve) => socket.on("error", () => {}).on("close", resolve));
  };
  return { bytes: line.length + bodyBytes.length, send };
}

async function open(url: URL, isOwn: boolean, signal: AbortSignal): Promise<{ socket: Socket; headers: object }> {
  const credentials = defaultCredentials();
  if (isOwn && credentials !== undefined) return dial(url, credentials, signal);
  const address = { port: Number(url.port), host: url.hostname.replaceAll(/[[\]]/g, "") };
  const tls = etcdTls(url);
  return { socket: tls === null ? connect(address) : connectTls({ ...address, ...tls }), headers: {} };
}

/** Misses an answer whose head is split between two reads. The counts are for people, so that does no harm. */
function read(bytes: Buffer, visit: Visit): void {
  visit.received(bytes.length);
  if (!bytes.includes("HTTP/1.1 ")) return;
  for (const [, error = "ok"] of bytes.toString("latin1").matchAll(ANSWER))
    visit.answered(error.replace('"message":"', ""));
}
