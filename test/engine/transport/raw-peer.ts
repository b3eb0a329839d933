import { WebSocket } from "ws";
import type { MemberId } from "../../../src/paxos/ids.ts";
import { PEER_PATH } from "../../../src/engine/transport/address.ts";
import { channelId } from "../../../src/security/cluster-key/channel-id.ts";
import { type Hello, encodeHello } from "../../../src/engine/transport/hello.ts";
import type { Member } from "./member.ts";

/** A plain WebSocket for sending arbitrary bytes to a member. */
export class RawPeer {
  readonly ws: WebSocket;
  readonly frames: Buffer[] = [];
  readonly closed: Promise<{ code: number; reason: string }>;
  /** Applies only to an encrypted connection. */
  channel: Uint8Array | null = null;
  #waiters: { count: number; resolve: () => void }[] = [];

  constructor(ws: WebSocket) {
    this.ws = ws;
    ws.on("error", () => {});
    ws.on("upgrade", ({ socket }) => (this.channel = channelId(socket)));
    ws.on("message", (data) => {
      this.frames.push(data as Buffer);
      for (const waiter of this.#waiters) if (this.frames.length >= waiter.count) waiter.resolve();
    });
    this.closed = new Promise((resolve) =>
      ws.on("close", (code, reason) => resolve({ code, reason: reason.toString() })),
    );
  }

  static async dial(member: Member, autoPong = true, scheme: "ws" | "wss" = "ws"): Promise<RawPeer> {
    const url = `${scheme}://127.0.0.1:${member.port}${PEER_PATH}`;
    const ws = new WebSocket(url, { autoPong, rejectUnauthorized: false });
    const peer = new RawPeer(ws);
    await new Promise((resolve, reject) => ws.once("open", resolve).once("error", reject));
    return peer;
  }

  /** Dials `member` and sends `hello`. Resolves when the member has sent its hello or closed. */
  static async greet(
    member: Member,
    hello: Hello,
    dialled: MemberId = member.hello.memberId,
    autoPong = true,
  ): Promise<RawPeer> {
    const peer = await RawPeer.dial(member, autoPong);
    peer.ws.send(encodeHello(hello, dialled));
    await Promise.race([peer.received(1), peer.closed]);
    return peer;
  }

  received(count: number): Promise<void> {
    if (this.frames.length >= count) return Promise.resolve();
    return new Promise((resolve) => this.#waiters.push({ count, resolve }));
  }
}
