import { X509Certificate } from "node:crypto";
import { decodeText } from "../../base/input/text-file.ts";
import { isIP } from "node:net";
import { CA_FILE, TLS_FILE } from "../../security/access/access-file.ts";
import { issueClientCertificate, issueServerCertificate } from "../../security/certificates/issue-certificates.ts";
import { type CertifiedKey, certificatesIn, joinPem, splitPem } from "../../security/certificates/pem.ts";
import type { Reason } from "../plan/step.ts";
import { clientHost, serverNames } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { type ClusterCa, isCurrent, isValidAt } from "./cluster-ca.ts";
import type { Files } from "./files.ts";

/**
 * The file in the members' Secret that holds the CA from `security.tlsSecret`. It is kept out of `ca.crt`, because
 * `ca.crt` is also used to authenticate clients.
 */
export const EXTERNAL_CA_FILE = "external-ca.crt";

export interface ServerCertificate {
  /** The content of `tls.pem`. */
  readonly pem: string;
  /** The CA that signed the certificate, as PEM. Empty if the cluster's own CA signed it. */
  readonly externalCa: string;
  readonly problems: readonly Reason[];
}

/** The members' certificate. If the Secret in `security.tlsSecret` is unusable, the last good certificate stays. */
export async function serverCertificate(
  cluster: PaxosCluster,
  ca: ClusterCa,
  { key, external }: { readonly key: Files; readonly external: Files },
  nowMs: number,
): Promise<ServerCertificate> {
  const { [TLS_FILE]: pem = "", [EXTERNAL_CA_FILE]: externalCa = "" } = key;
  const name = cluster.spec.security?.tlsSecret;
  const problems: Reason[] = [];
  if (name !== undefined) {
    const read = readExternal(external, clientHost(cluster), nowMs);
    if (typeof read !== "string") return read;
    const message = `The Secret ${name} in spec.security.tlsSecret ${read}. The members keep their certificate.`;
    problems.push({ reason: "CredentialsUnusable", message });
    if (externalCa !== "") return { pem, externalCa, problems };
  }
  const names = serverNames(cluster);
  const pair =
    keep(splitPem(pem), (stored) => isCurrent(stored, ca, nowMs) && hasNames(stored, names)) ??
    (await issueServerCertificate(ca.current, names, { now: nowMs }));
  return { pem: joinPem(pair), externalCa: "", problems };
}

/** The certificate and key of an etcd client, with the file names of a TLS Secret. */
export async function clientCertificate(name: string, ca: ClusterCa, files: Files, nowMs: number): Promise<Files> {
  const { cert, key } =
    keep(pairIn(files), (stored) => isCurrent(stored, ca, nowMs) && stored.subject === `CN=${name}`) ??
    (await issueClientCertificate(ca.current, name, { now: nowMs }));
  return { "tls.crt": cert, "tls.key": key };
}

/** Reads the certificate from a cert-manager style Secret, or says why the Secret is unusable. */
function readExternal(base64: Files, host: string, nowMs: number): ServerCertificate | string {
  const files: Record<string, string> = {};
  try {
    // Other entries, such as a Java key store, need not be text.
    for (const name of ["tls.crt", "tls.key", CA_FILE])
      files[name] = decodeText(Buffer.from(base64[name] ?? "", "base64"), name);
  } catch (error) {
    return `cannot be read (${(error as Error).message})`;
  }
  const pair = pairIn(files);
  if (pair === null) return "is missing, or has no tls.crt with a matching tls.key";
  const certificate = new X509Certificate(pair.cert);
  if (!isValidAt(certificate, nowMs)) return "has a certificate that has expired or is not valid yet";
  if (certificate.checkHost(host) === undefined) return `has a certificate without the name ${host}`;
  const externalCa = certificatesIn(files[CA_FILE] ?? "").join("");
  return externalCa === "" ? "has no ca.crt" : { pem: joinPem(pair), externalCa, problems: [] };
}

function pairIn(files: Files): CertifiedKey | null {
  return splitPem(joinPem({ cert: files["tls.crt"] ?? "", key: files["tls.key"] ?? "" }));
}

function keep(pair: CertifiedKey | null, isGood: (certificate: X509Certificate) => boolean): CertifiedKey | null {
  return pair !== null && isGood(new X509Certificate(pair.cert)) ? pair : null;
}

/** Whether a certificate has exactly these names. IP addresses need `checkIP`, because IPv6 has several notations. */
function hasNames(certificate: X509Certificate, names: readonly string[]): boolean {
  const listed = (certificate.subjectAltName ?? "").split(", ");
  const has = (name: string): boolean =>
    isIP(name) === 0 ? listed.includes(`DNS:${name}`) : certificate.checkIP(name) !== undefined;
  return listed.length === names.length && names.every(has);
}
