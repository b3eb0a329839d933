import type { V1ObjectMeta } from "@kubernetes/client-node";
import type { KubeClient } from "../kube/client.ts";
import { keptMetadata } from "../manifests/kept-objects.ts";
import { belonging, controllerOf, ownedMetadata } from "../manifests/owner.ts";
import { CLUSTER_LABEL, etcdClientSecret, namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { type FileObject, type Files, filesOf, secretDataOf } from "./files.ts";

/** The current state of a Secret or ConfigMap that the controller populates. */
export interface Stored {
  readonly kind: "Secret" | "ConfigMap";
  readonly type?: string;
  /** The desired metadata. */
  readonly metadata: V1ObjectMeta;
  readonly live: FileObject | null;
  readonly files: Files;
  /** The name is taken by an object that does not belong to this cluster. */
  readonly taken: boolean;
}

export interface StoredCredentials {
  readonly ca: Stored;
  readonly connect: Stored;
  readonly key: Stored;
  /** The certificate Secret of each etcd client, with the client's name. */
  readonly etcdClients: readonly (readonly [string, Stored])[];
  /** The entries of the Secret in `security.tlsSecret`, in base64. Empty if there is none. */
  readonly external: Files;
}

/** An update of a Secret or ConfigMap. It sets the entries in `files` and leaves the others alone. */
export interface Write {
  readonly to: Stored;
  readonly files: Files;
}

export async function readCredentials(
  client: Pick<KubeClient, "get">,
  cluster: PaxosCluster,
  keySecret: FileObject | null,
): Promise<StoredCredentials> {
  const { name, namespace } = cluster.metadata;
  const { security, etcd } = cluster.spec;
  const names = namesOf(name);
  const get = (kind: Stored["kind"], name: string) => client.get<FileObject>({ kind, namespace, name });
  const owned = async (kind: Stored["kind"], name: string): Promise<Stored> => {
    const live = await get(kind, name);
    const taken = live !== null && belonging(cluster, live) === "other";
    return { kind, metadata: ownedMetadata(cluster, name), live, files: filesOf(live), taken };
  };
  const kept = (secret: string, live: FileObject | null, taken: boolean): Stored => {
    const metadata = { name: secret, namespace, ...keptMetadata(name) };
    return { kind: "Secret", metadata, live, files: filesOf(live), taken };
  };
  const [ca, connect, external, ...etcdClients] = await Promise.all([
    get("Secret", names.caSecret),
    owned("ConfigMap", names.connectConfigMap),
    security?.tlsSecret === undefined ? null : get("Secret", security.tlsSecret),
    ...(etcd?.clients ?? []).map(async (each) => {
      const secret = await owned("Secret", etcdClientSecret(name, each));
      return [each, { ...secret, type: "kubernetes.io/tls" }] as const;
    }),
  ]);
  return {
    ca: kept(names.caSecret, ca, ca !== null && ca.metadata?.labels?.[CLUSTER_LABEL] !== name),
    key: { ...kept(names.keySecret, keySecret, false), metadata: { name: names.keySecret, namespace } },
    connect,
    etcdClients,
    external: external?.data ?? {},
  };
}

/** Whether the write would change the object. */
export function isNeeded({ metadata, spec }: PaxosCluster, { to, files }: Write): boolean {
  if (to.live === null || !contains(to.files, files)) return true;
  if (to.metadata.ownerReferences === undefined) return false;
  const { labels, annotations } = to.live.metadata ?? {};
  const labelled = contains(labels, spec.commonLabels) && contains(annotations, spec.commonAnnotations);
  return !labelled || controllerOf(to.live)?.uid !== metadata.uid;
}

/** Fails with `conflict` or `alreadyExists` if somebody has written the object since it was read. */
export async function write(client: KubeClient, { to, files }: Write): Promise<void> {
  const { kind, type, metadata, live } = to;
  const data = kind === "Secret" ? secretDataOf(files) : files;
  if (live === null) return void (await client.create({ apiVersion: "v1", kind, type, metadata, data }));
  await client.patch(
    { kind, namespace: metadata.namespace, name: metadata.name },
    { metadata: { ...metadata, resourceVersion: live.metadata?.resourceVersion }, data },
  );
}

export function nameOf({ kind, metadata }: Stored): string {
  return `${kind}/${metadata.name}`;
}

export function contains(all: Files = {}, some: Files = {}): boolean {
  return Object.entries(some).every(([name, text]) => (all[name] ?? "") === text);
}
