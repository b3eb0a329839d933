import { createPrivateKey, X509Certificate } from "node:crypto";

/** A certificate and its private key, both as PEM. The fields have the names that `node:tls` uses. */
export interface CertifiedKey {
  /** The certificate, followed by its intermediate CAs, if any. */
  readonly cert: string;
  readonly key: string;
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** The content of `tls.pem`. Key and certificate share a file, so that no reader sees a mismatched pair. */
export function joinPem({ cert, key }: CertifiedKey): string {
  return `${key.trim()}\n${cert.trim()}\n`;
}

/** The reverse of `joinPem`. Null unless the text has a private key, and its first certificate is for that key. */
export function splitPem(pem: string): CertifiedKey | null {
  const chain = certificatesIn(pem);
  try {
    const key = createPrivateKey(pem);
    if (chain[0]?.checkPrivateKey(key) !== true) return null;
    return { cert: chain.join(""), key: key.export({ type: "pkcs8", format: "pem" }).toString() };
  } catch {
    return null;
  }
}

/** Whether a PEM text has a certificate, and every certificate that begins in it is complete and valid. */
export function isIntactBundle(pem: string): boolean {
  const { length } = certificatesIn(pem);
  return length > 0 && length === pem.split("-----BEGIN CERTIFICATE").length - 1;
}

/** The certificates in a PEM text, in order. Skips corrupt ones. */
export function certificatesIn(pem: string): X509Certificate[] {
  return (pem.match(CERTIFICATE) ?? []).flatMap((block) => {
    try {
      return [new X509Certificate(block)];
    } catch {
      return [];
    }
  });
}
