import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ACCESS_FILE, CA_FILE, TLS_FILE } from "../security/access/access-file.ts";
import { CA_KEY_FILE, secureKeyDir, writeSecret } from "../security/key-setup.ts";

const PRINCIPAL = "developer";

/** The directory with the credentials for clients of a secure local cluster. */
export function credentialsIn(keyDir: string): string {
  return join(keyDir, "credentials");
}

/** Writes a new CA, a certificate and access rules. Clients get a token and a certificate with all permissions. */
export async function secureDevKeyDir(keyDir: string, host: string): Promise<void> {
  const credentials = credentialsIn(keyDir);
  removeFiles(keyDir);
  const rules = [{ token: PRINCIPAL }, { commonName: PRINCIPAL }].flatMap((subject) =>
    (["write", "backup"] as const).map((may) => ({ ...subject, may })),
  );
  const { ca } = await secureKeyDir(keyDir, [host], { name: PRINCIPAL, credentials, rules });
  const { issueClientCertificate } = await import("../security/certificates/issue-certificates.ts");
  const client = await issueClientCertificate(ca, PRINCIPAL);
  await writeSecret(join(credentials, "tls.crt"), client.cert);
  await writeSecret(join(credentials, "tls.key"), client.key);
  await writeSecret(join(keyDir, CA_FILE), ca.cert);
}

/** Undoes `secureDevKeyDir`. If that never ran, the files belong to the user and are left alone. */
export function openKeyDir(keyDir: string): void {
  if (existsSync(credentialsIn(keyDir))) removeFiles(keyDir);
}

function removeFiles(keyDir: string): void {
  for (const name of [ACCESS_FILE, TLS_FILE, CA_FILE, CA_KEY_FILE]) rmSync(join(keyDir, name), { force: true });
  rmSync(credentialsIn(keyDir), { recursive: true, force: true });
}
