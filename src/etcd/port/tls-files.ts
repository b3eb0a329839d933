import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createSecureContext } from "node:tls";
import { isIntactBundle } from "../../certificates/pem.ts";
import { SynodError } from "../../errors/synod-error.ts";

/** A poll of local files. It only delays a new certificate. */
const POLL_MS = 1_000;

/** The TLS settings of the port, in PEM format. With `ca`, clients need a certificate signed by that CA. */
export interface PortTls {
  readonly cert: string;
  readonly key: string;
  readonly ca: string | undefined;
}

export interface TlsFiles {
  /** The last contents that were valid. */
  current(): PortTls;
  close(): void;
}

/**
 * Reads the files now, and again every second, so that renewed certificates need no restart. Throws
 * `SYNOD_ERR_BAD_REQUEST` if they are invalid now. Later problems go to `onProblem`, once each.
 */
export async function followTlsFiles(paths: PortTls, onProblem: (message: string) => void): Promise<TlsFiles> {
  let current = await readTlsFiles(paths, null);
  let problem = "";
  const poll = async (): Promise<void> => {
    try {
      current = await readTlsFiles(paths, current);
      problem = "";
    } catch (error) {
      if ((error as Error).message !== problem) onProblem((problem = (error as Error).message));
    }
    timer.refresh();
  };
  const timer = setTimeout(() => void poll(), POLL_MS).unref();
  return { current: () => current, close: () => clearTimeout(timer) };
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
