import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ACCESS_FILE, type AccessFile, CA_FILE, sha256, TLS_FILE } from "../security/access/access-file.ts";
import { joinPem } from "../security/certificates/pem.ts";

const PRINCIPAL = "developer";

/** The directory with the credentials for clients of a secure local cluster. */
export function credentialsIn(keyDir: string): string {
  return join(keyDir, "credentials");
}

/** Writes a new CA, a certificate and access rules. Clients get a token and a certificate with all permissions. */
export async function secureKeyDir(keyDir: string, host: string): Promise<void> {
  const { createCa, issueClientCertificate, issueServerCertificate } =
    await import("../security/certificates/issue-certificates.ts");
  const ca = await createCa("synod dev");
  const server = await issueServerCertificate(ca, ["localhost", host]);
  const client = await issueClientCertificate(ca, PRINCIPAL);
  const token = randomBytes(32).toString("hex");
  const access: AccessFile = {
    clients: "Require",
    tokens: [{ name: PRINCIPAL, sha256: sha256(token) }],
    rules: [{ token: PRINCIPAL }, { commonName: PRINCIPAL }].flatMap((subject) => [
      { ...subject, may: "write" },
      { ...subject, may: "backup" },
    ]),
  };
  writeFiles(credentialsIn(keyDir), { [CA_FILE]: ca.cert, token, "tls.crt": client.cert, "tls.key": client.key });
  writeFiles(keyDir, {
    [CA_FILE]: ca.cert,
    [TLS_FILE]: joinPem(server),
    [ACCESS_FILE]: JSON.stringify(access, null, 2),
  });
}

/** Undoes `secureKeyDir`. If that never ran, the files belong to the user and are left alone. */
export function openKeyDir(keyDir: string): void {
  if (!existsSync(credentialsIn(keyDir))) return;
  for (const name of [ACCESS_FILE, TLS_FILE, CA_FILE]) rmSync(join(keyDir, name), { force: true });
  rmSync(credentialsIn(keyDir), { recursive: true });
}

function writeFiles(directory: string, files: Readonly<Record<string, string>>): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text, { mode: 0o600 });
}
