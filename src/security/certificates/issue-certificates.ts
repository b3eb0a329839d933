// oxlint-disable-next-line import/no-unassigned-import -- @peculiar/x509 does not load without this polyfill.
import "reflect-metadata";
import { createPrivateKey, KeyObject, randomBytes } from "node:crypto";
import { isIP } from "node:net";
import * as x509 from "@peculiar/x509";
import type { CertifiedKey } from "./pem.ts";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
/** Units of time. */
const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;
/** The default lifetime of a CA. It is long, because replacing a CA means updating every client. */
const CA_LIFETIME_MS = 10 * YEAR_MS;
/**
 * The default lifetime of other certificates. It is long, because a cluster can outlive the Kubernetes controller that
 * renews them.
 */
const LEAF_LIFETIME_MS = 2 * YEAR_MS;
/** The longest common name that X.509 allows. */
const MAX_COMMON_NAME = 64;

export interface Validity {
  /** Milliseconds since 1970. The certificate is backdated by an hour, for machines whose clock is behind. */
  readonly now?: number;
  /** Counted from `now`. The default is ten years for a CA, and two years for other certificates. */
  readonly lifetimeMs?: number;
}

/** Creates a self-signed CA that can sign certificates, but no other CAs. */
export async function createCa(commonName: string, validity: Validity = {}): Promise<CertifiedKey> {
  const keys = await generateKeys();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    ...commonFields(validity, CA_LIFETIME_MS),
    name: nameOf(commonName.slice(0, MAX_COMMON_NAME)),
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return toPem(certificate, keys);
}

/** Issues a certificate for a server with these DNS names or IP addresses. It cannot identify a client. */
export function issueServerCertificate(
  ca: CertifiedKey,
  names: readonly string[],
  validity: Validity = {},
): Promise<CertifiedKey> {
  return issue(ca, "synod member", validity, [
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
    alternativeNames(names),
  ]);
}

/** Issues a certificate for these DNS names or IP addresses without a CA. */
export async function issueSelfSigned(names: readonly string[], validity: Validity): Promise<CertifiedKey> {
  const keys = await generateKeys();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    ...commonFields(validity, LEAF_LIFETIME_MS),
    name: nameOf("synod member"),
    keys,
    extensions: [alternativeNames(names)],
  });
  return toPem(certificate, keys);
}

/** Issues a certificate that identifies a client as `commonName`. It cannot identify a server. */
export function issueClientCertificate(
  ca: CertifiedKey,
  commonName: string,
  validity: Validity = {},
): Promise<CertifiedKey> {
  return issue(ca, commonName, validity, [new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth])]);
}

async function issue(
  ca: CertifiedKey,
  commonName: string,
  validity: Validity,
  extensions: readonly x509.Extension[],
): Promise<CertifiedKey> {
  const issuer = new x509.X509Certificate(ca.cert);
  const caKey = createPrivateKey(ca.key).export({ type: "pkcs8", format: "der" });
  const keys = await generateKeys();
  const certificate = await x509.X509CertificateGenerator.create({
    ...commonFields(validity, LEAF_LIFETIME_MS),
    subject: nameOf(commonName),
    issuer: issuer.subjectName,
    publicKey: keys.publicKey,
    signingKey: await crypto.subtle.importKey("pkcs8", caKey, ALGORITHM, false, ["sign"]),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      // During a rotation, clients trust two CAs with the same name. This extension says which one signed the
      // certificate.
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
      ...extensions,
    ],
  });
  return toPem(certificate, keys);
}

function commonFields({ now = Date.now(), lifetimeMs }: Validity, defaultLifetimeMs: number) {
  return {
    // The leading 01 keeps the serial number positive.
    serialNumber: `01${randomBytes(16).toString("hex")}`,
    notBefore: new Date(now - HOUR_MS),
    notAfter: new Date(now + (lifetimeMs ?? defaultLifetimeMs)),
    signingAlgorithm: ALGORITHM,
  };
}

function alternativeNames(names: readonly string[]): x509.Extension {
  return new x509.SubjectAlternativeNameExtension(
    names.map((value): x509.JsonGeneralName => ({ type: isIP(value) === 0 ? "dns" : "ip", value })),
  );
}

function nameOf(commonName: string): x509.Name {
  return new x509.Name([{ CN: [{ utf8String: commonName }] }]);
}

function generateKeys() {
  return crypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
}

function toPem(certificate: x509.X509Certificate, keys: Awaited<ReturnType<typeof generateKeys>>): CertifiedKey {
  return {
    cert: `${certificate.toString("pem").trim()}\n`,
    key: KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" }).toString(),
  };
}
