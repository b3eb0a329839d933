import { subscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { onTestFinished } from "vitest";
import { type Api, type ApiOptions, createApi } from "../../../src/server/http/server.ts";
import type { ErrorBody } from "../../../src/base/errors/synod-error.ts";
import { FakeService, openGate } from "./fake-service.ts";

export interface Running {
  readonly service: FakeService;
  readonly api: Api;
  readonly port: number;
  readonly url: string;
  readonly endpoint: string;
}

/** An API over a fake service on a free port, closed when the test ends. */
export async function startApi(
  options: Partial<ApiOptions> = {},
  service = new FakeService(),
  port = 0,
): Promise<Running> {
  const api = createApi(service, { gate: openGate(service), closeGraceMs: 200, headersTimeoutMs: 60_000, ...options });
  const bound = await api.listen({ host: "127.0.0.1", port });
  onTestFinished(() => api.close());
  return { service, api, port: bound.port, url: `http://127.0.0.1:${bound.port}`, endpoint: `127.0.0.1:${bound.port}` };
}

export interface JsonAnswer {
  readonly status: number;
  readonly body: unknown;
}

export async function json(response: Promise<Response>): Promise<JsonAnswer> {
  const answered = await response;
  return { status: answered.status, body: await answered.json() };
}

export async function errorOf(response: Promise<Response>): Promise<{ status: number; body: ErrorBody }> {
  const answer = await json(response);
  return { status: answer.status, body: answer.body as ErrorBody };
}

/** Sends raw bytes, and returns everything that the server sends until it closes the connection. */
export async function rawExchange(port: number, ...parts: (string | Uint8Array)[]): Promise<string> {
  const socket = await rawSocket(port);
  const chunks: Buffer[] = [];
  socket.on("data", (chunk: Buffer) => void chunks.push(chunk));
  for (const part of parts) socket.write(part);
  await once(socket, "close");
  return Buffer.concat(chunks).toString("latin1");
}

export async function rawSocket(port: number): Promise<Socket> {
  const socket = connect(port, "127.0.0.1");
  socket.on("error", () => {});
  onTestFinished(() => void socket.destroy());
  await once(socket, "connect");
  return socket;
}

/** Waits for a condition that depends on real sockets. Fails before one of the server's timeouts can make it true. */
export async function eventually(condition: () => boolean | Promise<boolean>, what: string): Promise<void> {
  const deadline = performance.now() + 25_000;
  while (!(await condition())) {
    if (performance.now() > deadline) throw new Error(`timed out waiting for: ${what}`);
    await new Promise<void>((resolve) => void setImmediate(resolve));
  }
}

const accepted = new Set<Socket>();
subscribe("net.server.socket", (message) => {
  const { socket } = message as { socket: Socket };
  accepted.add(socket.once("close", () => accepted.delete(socket)));
});

/** The server's ends of the open connections to `port`, including WebSockets. */
export const connectionsTo = (port: number): Socket[] => [...accepted].filter(({ localPort }) => localPort === port);
