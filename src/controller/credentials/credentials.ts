import { MEMBER_PORT } from "../../base/defaults.ts";
import {
  ACCESS_FILE,
  type AccessFile,
  CA_FILE,
  fileFingerprint,
  TLS_FILE,
  parseAccessFile,
} from "../../security/access/access-file.ts";
import type { KubeClient } from "../kube/client.ts";
import { nameConflict } from "../plan/objects.ts";
import type { ObservedCredentials } from "../plan/observed.ts";
import type { Reason } from "../plan/step.ts";
import { audienceOf, accessRules } from "../resource/access.ts";
import { clientHost } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { bundleOf, caFiles, desiredCa } from "./cluster-ca.ts";
import type { Files } from "./files.ts";
import { clientCertificate, EXTERNAL_CA_FILE, serverCertificate } from "./leaf-certificates.ts";
import { copyRestoredAccess } from "./restored-access.ts";
import { isNeeded, nameOf, type StoredCredentials, write, type Write } from "./stored-objects.ts";
import type { IssuerKeys } from "./token-issuer.ts";

/** A cluster's desired certificates and rules. They include private keys, so the plan gets only `observed`. */
export interface Credentials {
  readonly observed: ObservedCredentials;
  /** The files for the members' Secret, besides the cluster key. */
  readonly keyFiles: Files;
  /**
   * The content of the connect ConfigMap, for copying to clients' namespaces. Null until the original is up to date.
   */
  readonly connect: Files | null;
  /** The writes that are due, in order. */
  readonly writes: readonly Write[];
}

const NO_TOKEN_KEYS: Reason = {
  reason: "CredentialsUnusable",
  message:
    "The controller cannot read /openid/v1/jwks from the API server, so the members refuse all tokens. " +
    "Bind the ClusterRole system:service-account-issuer-discovery to the controller's ServiceAccount.",
};

/**
 * Compares the stored credentials with the spec and the date, and issues any certificates that are due. Writes nothing.
 */
export async function prepareCredentials(
  cluster: PaxosCluster,
  stored: StoredCredentials,
  access: AccessFile,
  nowMs: number,
): Promise<Credentials> {
  const { ca, connect, key, etcdClients } = stored;
  const taken = [ca, connect, ...etcdClients.map(([, secret]) => secret)].filter((object) => object.taken);
  const issued = ca.taken || connect.taken ? null : await prepareCertificates(cluster, stored, nowMs);
  const rules = { [ACCESS_FILE]: JSON.stringify(access), ...copyRestoredAccess(cluster) };
  const keyFiles: Files = { ...rules, ...issued?.keyFiles };
  // New access rules are written first and separately, so that a certificate problem cannot delay a revocation. The
  // other writes are ordered so that the CA is stored before clients trust it, and trusted before members use it. If
  // the members' Secret is missing, it is created together with the cluster key.
  const toKey = (files: Files): Write[] => (key.live === null ? [] : [{ to: key, files }]);
  const due = (all: readonly Write[]): Write[] => all.filter((each) => !each.to.taken && isNeeded(cluster, each));
  const urgent = due(toKey(rules));
  const writes =
    urgent.length > 0 || issued === null ? urgent : due([...issued.trust, ...toKey(keyFiles), ...issued.clients]);
  const fingerprint = (name: string): string | null => {
    const text = keyFiles[name];
    return text === undefined ? null : fileFingerprint(text);
  };
  const observed = {
    outdated: writes.map(({ to }) => nameOf(to)),
    files: { access: fingerprint(ACCESS_FILE), tls: fingerprint(TLS_FILE), ca: fingerprint(CA_FILE) },
    problems: [
      ...nameConflict(taken.map(nameOf)),
      ...(issued?.problems ?? []),
      ...(access.tokenKeys === undefined ? [NO_TOKEN_KEYS] : []),
    ],
  };
  return { observed, keyFiles, writes, connect: issued === null || writes.length > 0 ? null : issued.connect };
}

/**
 * Writes the outdated Secrets and ConfigMaps in order. Stops at a failure, because each write relies on earlier ones.
 */
export async function writeCredentials(
  client: KubeClient,
  { writes }: Credentials,
  assertHeld: () => void,
): Promise<void> {
  for (const each of writes) {
    assertHeld();
    await write(client, each);
  }
}

async function prepareCertificates(cluster: PaxosCluster, stored: StoredCredentials, nowMs: number) {
  const { name, namespace } = cluster.metadata;
  const files = {
    ca: stored.ca.files,
    key: stored.key.files,
    connect: stored.connect.files,
    external: stored.external,
  };
  const ca = await desiredCa(cluster, files, nowMs);
  const { pem, externalCa, problems } = await serverCertificate(cluster, ca, files, nowMs);
  const trusted = { [CA_FILE]: bundleOf(ca) + externalCa };
  const url = `https://${clientHost(cluster)}:${MEMBER_PORT}`;
  const connect = { ...trusted, url, audience: audienceOf(name, namespace) };
  const trust: Write[] = [
    { to: stored.ca, files: caFiles(ca) },
    { to: stored.connect, files: connect },
  ];
  const clients: Write[] = [];
  for (const [client, to] of stored.etcdClients)
    clients.push({ to, files: { ...trusted, ...(await clientCertificate(client, ca, to.files, nowMs)) } });
  const keyFiles = { [TLS_FILE]: pem, [CA_FILE]: bundleOf(ca), [EXTERNAL_CA_FILE]: externalCa };
  return { trust, connect, keyFiles, clients, problems };
}

/** The content of `access.json`. Keeps the stored signing keys if the API server provides none. */
export function desiredAccess(cluster: PaxosCluster, keyFiles: Files, issuerKeys: IssuerKeys | null): AccessFile {
  const { metadata, spec } = cluster;
  const { issuer, tokenKeys } = issuerKeys ?? readAccess(keyFiles) ?? {};
  return {
    clients: spec.security?.clients ?? "Require",
    audience: audienceOf(metadata.name, metadata.namespace),
    local: { namespace: metadata.namespace, audience: `synod.dev/${metadata.name}` },
    ...(issuer === undefined || tokenKeys === undefined ? {} : { issuer, tokenKeys }),
    rules: accessRules(cluster),
  };
}

function readAccess(files: Files): AccessFile | null {
  try {
    return parseAccessFile(files[ACCESS_FILE] ?? "");
  } catch {
    return null;
  }
}
