import { X509Certificate } from "node:crypto";
import { CA_FILE, TLS_FILE } from "../../security/access/access-file.ts";
import { createCa } from "../../security/certificates/issue-certificates.ts";
import { type CertifiedKey, certificatesIn, joinPem, splitPem } from "../../security/certificates/pem.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import type { Files } from "./files.ts";

/** One day, in milliseconds. */
const DAY_MS = 86_400_000;
/** How long clients get to learn of a new CA before it starts to sign certificates. */
const GRACE_MS = DAY_MS;
/** How long the old CA stays trusted after the new one was published. */
const OVERLAP_MS = 30 * DAY_MS;
/** A CA is replaced this long before it expires. */
const REPLACE_BEFORE_MS = 365 * DAY_MS;
const RENEW_AFTER_MS = 30 * DAY_MS;
/**
 * The age at which all running members are assumed to have loaded a new certificate. It includes the hour by which
 * certificates are backdated.
 */
const LOADED_AFTER_MS = 2 * 3_600_000;
const MAX_PREVIOUS = 8;

/** The content of the Secret `NAME-ca`. */
export interface ClusterCa {
  readonly current: CertifiedKey;
  /** Earlier CAs that are still trusted. Their private keys have been discarded. */
  readonly previous: readonly X509Certificate[];
  /** When clients could first read the current CA, in milliseconds since 1970. */
  readonly publishedMs: number;
  /** The value of `security.caRotatedAt` for which the current CA was created. */
  readonly rotatedAt: string;
}

/**
 * The contents of the CA's Secret, the members' Secret and the connect ConfigMap, which show how far a CA rotation is.
 */
export interface CaObjects {
  readonly ca: Files;
  readonly key: Files;
  readonly connect: Files;
}

/**
 * The CA that the cluster should have now. It depends only on stored objects, so the controller may crash after any
 * write.
 *
 * Losing the CA triggers an ordinary rotation. The old certificate then comes from the members' Secret. It never comes
 * from the ConfigMap, because more people can edit the ConfigMap.
 */
export async function desiredCa(
  { metadata, spec }: PaxosCluster,
  { ca, key, connect }: CaObjects,
  nowMs: number,
): Promise<ClusterCa> {
  const stored = readCa(ca);
  const rotatedAt = spec.security?.caRotatedAt ?? stored?.rotatedAt ?? "";
  if (stored === null || stored.rotatedAt !== rotatedAt || expiresSoon(stored, nowMs)) {
    const previous = certificatesIn(stored === null ? (key[CA_FILE] ?? "") : bundleOf(stored)).slice(0, MAX_PREVIOUS);
    const current = await createCa(`synod ${metadata.namespace}/${metadata.name}`, { now: nowMs });
    return { current, previous, publishedMs: nowMs, rotatedAt };
  }
  if (stored.previous.length === 0) return stored;
  if (connect[CA_FILE]?.includes(stored.current.cert) !== true) return { ...stored, publishedMs: nowMs };
  return mayDropPrevious(stored, key[TLS_FILE] ?? "", nowMs) ? { ...stored, previous: [] } : stored;
}

/** Whether a certificate can be kept. Checks signatures, because all CAs of a cluster have the same name. */
export function isCurrent(certificate: X509Certificate, ca: ClusterCa, nowMs: number): boolean {
  if (!isValidAt(certificate, nowMs)) return false;
  if (isSignedBy(certificate, ca.previous)) return nowMs - ca.publishedMs < GRACE_MS;
  return isSignedBy(certificate, certificatesIn(ca.current.cert)) && ageOf(certificate, nowMs) < RENEW_AFTER_MS;
}

export function isValidAt(certificate: X509Certificate, nowMs: number): boolean {
  return ageOf(certificate, nowMs) >= 0 && nowMs < certificate.validToDate.getTime();
}

/** All trusted CAs as PEM, the newest first. */
export function bundleOf({ current, previous }: ClusterCa): string {
  return [current.cert, ...previous].join("");
}

export function caFiles({ current, previous, publishedMs, rotatedAt }: ClusterCa): Files {
  return {
    "ca.pem": joinPem(current),
    "previous.crt": previous.join(""),
    "published-at": new Date(publishedMs).toISOString(),
    "rotated-at": rotatedAt,
  };
}

/** Null if the files have no CA that the controller can sign with. */
function readCa(files: Files): ClusterCa | null {
  const current = splitPem(files["ca.pem"] ?? "");
  if (current === null) return null;
  const { ca, publicKey } = new X509Certificate(current.cert);
  if (!ca || publicKey.asymmetricKeyDetails?.namedCurve !== "prime256v1") return null;
  return {
    current,
    previous: certificatesIn(files["previous.crt"] ?? ""),
    publishedMs: Date.parse(files["published-at"] ?? "") || 0,
    rotatedAt: files["rotated-at"] ?? "",
  };
}

function expiresSoon({ current }: ClusterCa, nowMs: number): boolean {
  return new X509Certificate(current.cert).validToDate.getTime() - nowMs < REPLACE_BEFORE_MS;
}

/**
 * Whether the previous CAs can be dropped: the members' certificate must come from the new CA. Elapsed time alone is
 * not enough: the controller may have been down ever since it published the new CA.
 */
function mayDropPrevious({ previous, publishedMs }: ClusterCa, serverPem: string, nowMs: number): boolean {
  const [served] = certificatesIn(serverPem);
  if (served === undefined || nowMs - publishedMs < OVERLAP_MS) return false;
  return !isSignedBy(served, previous) && ageOf(served, nowMs) >= LOADED_AFTER_MS;
}

function isSignedBy(certificate: X509Certificate, cas: readonly X509Certificate[]): boolean {
  return cas.some(({ publicKey }) => certificate.verify(publicKey));
}

function ageOf({ validFromDate }: X509Certificate, nowMs: number): number {
  return nowMs - validFromDate.getTime();
}
