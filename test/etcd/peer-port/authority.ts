// oxlint-disable-next-line import/no-unassigned-import -- @peculiar/x509 does not load without this polyfill.
import "reflect-metadata";
import { KeyObject, randomBytes } from "node:crypto";
import { isIP } from "node:net";
import * as x509 from "@peculiar/x509";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const DAY_MS = 86_400_000;

export interface Issued {
  readonly cert: string;
  readonly key: string;
  readonly parsed: x509.X509Certificate;
  readonly signingKey: CryptoKey;
}

interface Wish {
  readonly name?: string;
  readonly hosts?: readonly string[];
  readonly isCa?: boolean;
  readonly expired?: boolean;
  readonly only?: "serverAuth" | "clientAuth";
}

/** By default, the certificate is for a peer on this machine. Without `ca`, it signs itself. */
export async function issue(ca: Issued | null, wish: Wish = {}): Promise<Issued> {
  const { name = "peer", hosts = ["127.0.0.1"], isCa = false, expired = false, only } = wish;
  const keys = await crypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const names = hosts.map((value): x509.JsonGeneralName => ({ type: isIP(value) === 0 ? "dns" : "ip", value }));
  const parsed = await x509.X509CertificateGenerator.create({
    serialNumber: `01${randomBytes(8).toString("hex")}`,
    subject: `CN=${name}`,
    issuer: ca?.parsed.subject ?? `CN=${name}`,
    notBefore: new Date(Date.now() - 2 * DAY_MS),
    notAfter: new Date(Date.now() + (expired ? -DAY_MS : DAY_MS)),
    signingAlgorithm: ALGORITHM,
    publicKey: keys.publicKey,
    signingKey: ca?.signingKey ?? keys.privateKey,
    extensions: [
      new x509.BasicConstraintsExtension(isCa, undefined, true),
      ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
      ...(only === undefined ? [] : [new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage[only]])]),
    ],
  });
  const key = KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" }).toString();
  return { cert: `${parsed.toString("pem")}\n`, key, parsed, signingKey: keys.privateKey };
}

export async function revocationList(
  ca: Issued,
  revoked: Issued,
  times: { nextUpdate?: Date } = { nextUpdate: ca.parsed.notAfter },
): Promise<Buffer> {
  const list = await x509.X509CrlGenerator.create({
    ...times,
    issuer: ca.parsed.subject,
    signingAlgorithm: ALGORITHM,
    signingKey: ca.signingKey,
    entries: [{ serialNumber: revoked.parsed.serialNumber, reason: x509.X509CrlReason.keyCompromise }],
  });
  return Buffer.from(list.rawData);
}

export const ROOT_CA = await issue(null, { name: "root", isCa: true });
/** The members trust only this intermediate CA. */
export const CA = await issue(ROOT_CA, { name: "peers", isCa: true });
export const PEER = await issue(CA);
