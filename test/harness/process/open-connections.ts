import { once } from "node:events";
import { type Agent, request } from "node:http";
import { connect, type Socket } from "node:net";
import { clientSocket } from "../../support/client-socket.ts";

/** An open connection; `closed` resolves when either side has closed it. */
interface Open {
  readonly closed: Promise<unknown>;
}

async function openSocket(url: string, bytes: string): Promise<Open> {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname);
  const closed = once(socket.on("error", () => {}).resume(), "close");
  await once(socket, "connect");
  if (bytes !== "") socket.write(bytes);
  return { closed };
}

/** An idle keep-alive connection after a completed request. */
async function openKeepAlive(url: string, agent: Agent): Promise<Open> {
  const sent = request(`${url}/v1/status`, { agent });
  sent.end();
  const [response] = (await once(sent, "response")) as [NodeJS.ReadableStream];
  const socket = sent.socket as Socket;
  await once(response.resume(), "end");
  return { closed: new Promise((resolve) => socket.once("close", resolve)) };
}

async function openEvents(url: string): Promise<Open> {
  const sent = request(`${url}/v1/events`, { agent: false }).on("error", () => {});
  sent.end();
  const [response] = (await once(sent, "response")) as [NodeJS.ReadableStream];
  const closed = new Promise((resolve) => sent.once("close", resolve));
  response.on("error", () => {}).resume();
  return { closed };
}

async function openWebSocket(url: string): Promise<Open> {
  const socket = clientSocket(url);
  const closed = new Promise((resolve) => socket.on("error", () => {}).once("close", resolve));
  await once(socket, "open");
  return { closed };
}

/** Opens several connections of each kind: idle, with half a request, or with an endless response. */
export function openEverything(url: string, agent: Agent): Promise<Open[]> {
  const kinds = [
    () => openSocket(url, ""),
    () => openSocket(url, "GET /v1/sta"),
    () => openSocket(url, "PUT /v1/kv/half HTTP/1.1\r\nhost: synod\r\ncontent-length: 100\r\n\r\nhalf"),
    () => openKeepAlive(url, agent),
    () => openEvents(url),
    () => openWebSocket(url),
  ];
  return Promise.all(kinds.flatMap((open) => [open(), open(), open()]));
}
