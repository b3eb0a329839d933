import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createSecureContext } from "node:tls";
import { isIntactBundle } from "../../../security/certificates/pem.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";

/** The TLS settings of the port, in PEM format. With `ca`, clients need a certificate signed by that CA. */
export interface PortTls {
  readonly cert: string;
  readonly key: string;
  readonly ca: string | undefined;
}

export function isSameTls(a: PortTls, b: PortTls | null): boolean {
  return a.cert === b?.cert && a.key === b.key && a.ca === b.ca;
}

/** Throws `SYNOD_ERR_BAD_REQUEST` if the files are invalid. It does not check `known` contents again. */
export async function readTlsFiles(paths: PortTls, known: PortTls | null): Promise<PortTls> {
  try {
    const ca = paths.ca === undefined ? undefined : await readFile(paths.ca, "utf8");
    const tls = { cert: await readFile(paths.cert, "utf8"), key: await readFile(paths.key, "utf8"), ca };
    if (isSameTls(tls, known)) return tls;
    // Node takes an empty `ca` as a request to trust all public CAs.
    if (ca !== undefined && !isIntactBundle(ca)) throw new Error(`${paths.ca} has no certificate, or a damaged one`);
    if (!new X509Certificate(tls.cert).checkPrivateKey(createPrivateKey(tls.key)))
      throw new Error("the key does not belong to the certificate");
    createSecureContext(tls);
    return tls;
  } catch (error) {
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot use the etcd port's TLS files: ${(error as Error).message}.`);
  }
}
