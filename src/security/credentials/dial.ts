import { on } from "node:events";
import type { Socket } from "node:net";
import { PROOF_HEADER, PROOF_PATH, proveKeys, provenKey } from "../cluster-key/call-proof.ts";
import { channelId } from "../cluster-key/channel-id.ts";
import { parseKeys } from "../cluster-key/key.ts";
import { KeyRing } from "../cluster-key/key-ring.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { connected, dialError, lacksTls } from "../../net/dialer.ts";
import { ANY_CERTIFICATE, hostOf, serverNameOf } from "../../net/route.ts";
import { type AnyCredentials, loadCredentials, type TokenCredentials } from "./credentials.ts";

/** An open connection, and the headers that its requests need. */
export interface Dialed {
  readonly socket: Socket;
  readonly headers: Readonly<Record<string, string>>;
}

const MAX_HEAD_CHARS = 16 * 1024;
const PROOF_LINE = new RegExp(`^${PROOF_HEADER}: (.*)$`, "im");

/**
 * Connects to a member and verifies it, before any request or token is sent. Rejects with `signal.reason`, or with a
 * `SynodError` that means that nothing was executed. `handshakeMs` limits the TCP and TLS handshakes alone.
 */
export async function dial(
  url: URL,
  credentials: AnyCredentials,
  signal: AbortSignal,
  handshakeMs?: number,
): Promise<Dialed> {
  const handshake = handshakeMs === undefined ? signal : AbortSignal.any([signal, AbortSignal.timeout(handshakeMs)]);
  try {
    if (typeof credentials === "string" || !("keys" in credentials || "key" in credentials))
      return await dialWithToken(url, credentials, handshake);
    const keys = "keys" in credentials ? credentials.keys : new KeyRing(parseKeys(credentials.key, "credentials.key"));
    await keys.reread();
    return { socket: await dialWithKeys(url, keys, signal, handshake), headers: {} };
  } catch (error) {
    throw dialError(url, error as Error, signal);
  }
}

async function dialWithToken(url: URL, credentials: string | TokenCredentials, signal: AbortSignal): Promise<Dialed> {
  const host = hostOf(url);
  const name = host === "127.0.0.1" || host === "::1" ? "localhost" : serverNameOf(host);
  const { ca, token, servername = name } = await loadCredentials(credentials);
  const socket = await connected(url, { tls: () => ({ ca, servername, rejectUnauthorized: true }) }, signal);
  return { socket, headers: token === undefined ? {} : { authorization: `Bearer ${token}` } };
}

/** Connects with TLS, and then both sides prove that they hold the cluster key. The certificate is not checked. */
async function dialWithKeys(url: URL, keys: KeyRing, signal: AbortSignal, handshake: AbortSignal): Promise<Socket> {
  let socket: Socket | undefined;
  try {
    socket = await connected(url, ANY_CERTIFICATE, handshake);
    if (await exchangeProofs(socket, url, keys, signal)) return socket;
    socket.destroy();
  } catch (error) {
    socket?.destroy();
    if (!lacksTls(error as Error)) throw error;
  }
  throw new SynodError(
    "SYNOD_ERR_UNTRUSTED",
    `${url.host} did not prove that it has this cluster key, so the request was not sent. Check the address and the key.`,
  );
}

async function exchangeProofs(socket: Socket, url: URL, keys: KeyRing, signal: AbortSignal): Promise<boolean> {
  const channel = channelId(socket) as Uint8Array;
  const proof = proveKeys(keys, "caller", channel);
  socket.write(`GET ${PROOF_PATH} HTTP/1.1\r\nhost: ${url.host}\r\n${PROOF_HEADER}: ${proof}\r\n\r\n`);
  const head = await readHead(socket, signal);
  if (provenKey(keys, "member", channel, PROOF_LINE.exec(head)?.[1] ?? "") !== null) return true;
  if (head.startsWith("HTTP/1.1 503 ")) throw new SynodError("SYNOD_ERR_STOPPING");
  return false;
}

/** Reads the headers of the response to a key proof. A success has no body, so the connection is then ready for use. */
async function readHead(socket: Socket, signal: AbortSignal): Promise<string> {
  let head = "";
  for await (const [bytes] of on(socket, "data", { signal, close: ["close"] })) {
    head += (bytes as Buffer).toString("latin1");
    if (head.includes("\r\n\r\n") || head.length > MAX_HEAD_CHARS) return head;
  }
  throw new Error("the connection was closed");
}
