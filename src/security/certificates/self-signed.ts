import { generateKeyPairSync, sign } from "node:crypto";
import type { CertifiedKey } from "./pem.ts";

/** The tags of the DER encoding that a certificate needs. */
const TAG = {
  integer: 0x02,
  bits: 0x03,
  identifier: 0x06,
  text: 0x0c,
  time: 0x17,
  longTime: 0x18,
  list: 0x30,
  set: 0x31,
};

const COMMON_NAME = Buffer.from("550403", "hex");
const ECDSA_WITH_SHA256 = Buffer.from("2a8648ce3d040302", "hex");

/**
 * Generates a new key and a certificate for it. TLS requires a certificate, but nobody checks this one: it identifies
 * nobody and never expires, so that neither names nor clocks can keep members from connecting.
 */
export function selfSigned(): CertifiedKey {
  const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const algorithm = der(TAG.list, der(TAG.identifier, ECDSA_WITH_SHA256));
  const name = der(TAG.list, der(TAG.set, der(TAG.list, der(TAG.identifier, COMMON_NAME), text(TAG.text, "synod"))));
  const validity = der(TAG.list, text(TAG.time, "000101000000Z"), text(TAG.longTime, "99991231235959Z"));
  const subjectKey = publicKey.export({ type: "spki", format: "der" });
  const serial = der(TAG.integer, Buffer.of(1));
  const content = der(TAG.list, serial, algorithm, name, validity, name, subjectKey);
  const signature = der(TAG.bits, Buffer.of(0), sign("sha256", content, privateKey));
  const certificate = der(TAG.list, content, algorithm, signature).toString("base64");
  return {
    key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
    cert: `-----BEGIN CERTIFICATE-----\n${certificate}\n-----END CERTIFICATE-----\n`,
  };
}

/** Encodes one DER element: tag, length and content. */
function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.of(tag, ...lengthBytes(content.length)), content]);
}

/** For lengths of 128 or more, the first byte gives the number of length bytes that follow. */
function lengthBytes(length: number): number[] {
  if (length < 0x80) return [length];
  return length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
}

function text(tag: number, content: string): Buffer {
  return der(tag, Buffer.from(content, "latin1"));
}
