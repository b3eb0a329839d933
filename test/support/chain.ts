// oxlint-disable-next-line import/no-unassigned-import -- @peculiar/x509 does not load without this polyfill.
import "reflect-metadata";
import { KeyObject } from "node:crypto";
import * as x509 from "@peculiar/x509";
import type { CertifiedKey } from "../../src/security/certificates/pem.ts";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };

/** `cert` has the whole chain but the root. */
export interface Link extends CertifiedKey {
  readonly own: x509.X509Certificate;
  readonly signingKey: x509.X509CrlCreateParams["signingKey"];
}

export interface Limits {
  readonly notBefore?: Date;
  readonly notAfter?: Date;
  /** The extended key usage, as OIDs. */
  readonly usages?: string[];
}

/** Without an issuer, it is a root. A leaf serves both as server and as client, for 127.0.0.1 and `NAME.test`. */
export async function issue(name: string, kind: "ca" | "leaf", issuer?: Link, limits: Limits = {}): Promise<Link> {
  const { usages, ...dates } = limits;
  const { publicKey, privateKey } = await crypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const hosts = [`${name}.test`, "localhost"].map((value) => ({ type: "dns" as const, value }));
  const own = await x509.X509CertificateGenerator.create({
    subject: `CN=${name}`,
    issuer: issuer?.own.subject ?? `CN=${name}`,
    notBefore: new Date(Date.now() - 60_000),
    ...dates,
    publicKey,
    signingKey: issuer?.signingKey ?? privateKey,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(kind === "ca", undefined, true),
      new x509.SubjectAlternativeNameExtension([...hosts, { type: "ip", value: "127.0.0.1" }]),
      ...(usages === undefined ? [] : [new x509.ExtendedKeyUsageExtension(usages)]),
    ],
  });
  const above = issuer === undefined || issuer.own.subject === issuer.own.issuer ? "" : issuer.cert;
  const key = KeyObject.from(privateKey).export({ type: "pkcs8", format: "pem" }).toString();
  return { cert: `${own.toString("pem")}\n${above}`, key, own, signingKey: privateKey };
}

export function revoke({ own, signingKey }: Link, ...revoked: Link[]): Promise<x509.X509Crl> {
  const entries = revoked.map(({ own: { serialNumber } }) => ({ serialNumber, reason: x509.X509CrlReason.superseded }));
  return x509.X509CrlGenerator.create({
    issuer: own.subject,
    nextUpdate: own.notAfter,
    signingKey,
    signingAlgorithm: ALGORITHM,
    entries,
  });
}

export const root = await issue("top", "ca");
export const intermediate = await issue("intermediate", "ca", root);
export const server = await issue("server", "leaf", intermediate);
/** It has the same root as `server`, but another intermediate CA. */
export const cousin = await issue("cousin", "leaf", await issue("other", "ca", root));
