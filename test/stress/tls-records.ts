import { createCipheriv, createHmac } from "node:crypto";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { connect } from "node:tls";

/** The only handshake message that a client may send later is a key update. */
const KEY_UPDATE = 22;

/** Encrypts the next record. Each character of `content` is a byte. */
export type Seal = (type: number, content: string) => Buffer;

/** Makes a handshake of TLS 1.3, and leaves the records to the caller. Node.js cannot send a key update. */
export function shakeHands(socket: Socket, done: (seal: Seal) => void): void {
  let secret: string | undefined;
  const wire = new Duplex({ read() {}, write: (bytes, _, written) => void socket.write(bytes, () => written()) });
  socket.on("data", (bytes) => wire.push(bytes));
  connect({ socket: wire, rejectUnauthorized: false, ciphers: "TLS_AES_128_GCM_SHA256" })
    .on("keylog", (line) => (secret ??= /^CLIENT_TRAFFIC_SECRET_0 \w+ (\w+)/.exec(String(line))?.[1]))
    .on("error", () => socket.destroy())
    .once("session", () => done(sealer(Buffer.from(secret ?? "", "hex"))))
    .resume();
}

/** RFC 8446, sections 5.2 and 7. */
function sealer(secret: Buffer): Seal {
  const expand = (label: string, length: number): Buffer =>
    createHmac("sha256", secret)
      .update(`${String.fromCharCode(0, length, 6 + label.length)}tls13 ${label}\0\x01`)
      .digest()
      .subarray(0, length);
  const newKeys = () => ({ key: expand("key", 16), iv: expand("iv", 12), sequence: 0 });
  let keys = newKeys();
  return (type, content) => {
    const head = Buffer.from([23, 3, 3, 0, content.length + 17]);
    const nonce = Buffer.from(keys.iv);
    nonce.writeInt32BE(nonce.readInt32BE(8) ^ keys.sequence++, 8);
    const cipher = createCipheriv("aes-128-gcm", keys.key, nonce).setAAD(head);
    const body = cipher.update(content + String.fromCharCode(type), "latin1");
    if (type === KEY_UPDATE) {
      secret = expand("traffic upd", 32);
      keys = newKeys();
    }
    return Buffer.concat([head, body, cipher.final(), cipher.getAuthTag()]);
  };
}
