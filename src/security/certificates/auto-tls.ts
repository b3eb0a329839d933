import { join } from "node:path";
import { certificatesIn } from "./pem.ts";
import { readTlsFiles, type TlsFiles } from "./tls-settings.ts";

/** A year of 365 days, the unit of a certificate's lifetime. */
const YEAR_MS = 365 * 24 * 3_600_000;
/** The certificate's lifetime. etcd's default is one year, but a renewal locks out every client that trusts a copy. */
const DEFAULT_YEARS = 100;

/**
 * A self-signed certificate for `hosts`. It stays in `directory`, because clients may trust that file. A start replaces
 * it if it has expired, or if a crash has left it incomplete.
 */
export async function autoTls(
  directory: string,
  hosts: readonly string[],
  save: (path: string, text: string) => Promise<void>,
  years = DEFAULT_YEARS,
): Promise<TlsFiles> {
  const paths = { cert: join(directory, "cert.pem"), key: join(directory, "key.pem") };
  const stored = await readTlsFiles(paths, null).catch(() => null);
  if (certificatesIn(stored?.cert ?? "").some(({ validToDate }) => validToDate > new Date())) return paths;
  const { issueSelfSigned } = await import("./issue-certificates.ts");
  const { cert, key } = await issueSelfSigned(hosts, { lifetimeMs: years * YEAR_MS });
  await save(paths.key, key);
  await save(paths.cert, cert);
  return paths;
}
