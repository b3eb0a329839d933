import { connect, type Socket } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import type { Member } from "./protocol.ts";
import type { Units } from "./small-units.ts";
import { type Seal, shakeHands } from "./tls-records.ts";

const CONNECTIONS = 28;
const BLOCK_BYTES = 192 * 1024;
const DRIP_BYTES = 1_000;
const DRIP_MS = 50;
/** A record costs the sender more than the member, so all connections together seal this many in advance. */
const RECORDS = 20_000;

/** Floods a member whose ports need no credentials. All connections begin at once, and hang up when `during` ends. */
export async function flood(member: Member, units: Units, during: () => Promise<unknown>): Promise<void> {
  const { hostname, port } = new URL(member[units.port] ?? "");
  const sockets: Socket[] = [];
  const starts: (() => void)[] = [];
  try {
    while (sockets.length < (units.connections ?? CONNECTIONS)) {
      const socket = connect({ host: hostname, port: Number(port), noDelay: true });
      sockets.push(socket.resume());
      starts.push(await prepare(socket, units));
    }
    for (const start of starts) start();
    await during();
  } finally {
    // After an orderly end, the member would still have to read all that the kernel holds.
    for (const socket of sockets) if (!socket.destroyed) socket.resetAndDestroy();
  }
}

/** Opens the connection, and resolves with the function that starts its flood. */
async function prepare(socket: Socket, units: Units): Promise<() => void> {
  const { opening = "", unit, record, drips, connections = CONNECTIONS, records: count = RECORDS } = units;
  const seal = await new Promise<Seal | void>((resolve, reject) => {
    socket.on("error", reject).on("close", () => reject(new Error("the member refused a connection")));
    if (record !== undefined) shakeHands(socket, resolve);
    else socket.once(opening.includes("websocket") ? "data" : "connect", () => resolve()).write(opening, "latin1");
  });
  let id = -1;
  const next = (): string => (typeof unit === "string" ? unit : unit((id += 2)));
  if (seal) {
    const records = Array.from({ length: count / connections }, () => seal(record as number, next()));
    return () => socket.write(Buffer.concat(records));
  }
  const perBlock = Math.floor((drips ? DRIP_BYTES : BLOCK_BYTES) / next().length);
  const send = (): void => {
    const block = typeof unit === "string" ? unit.repeat(perBlock) : Array.from({ length: perBlock }, next).join("");
    if (socket.writable) socket.write(block, "latin1", () => void pause(drips ? DRIP_MS : 0).then(send));
  };
  return send;
}
