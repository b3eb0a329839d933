import type { V1Secret } from "@kubernetes/client-node";
import { isKey } from "../../security/cluster-key/key.ts";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { type Files, secretDataOf } from "../credentials/files.ts";
import type { KubeClient } from "../kube/client.ts";
import { keptMetadata } from "../manifests/kept-objects.ts";
import { type ClusterKeys, fingerprintOf, ringOf } from "../member-api/cluster-keys.ts";
import type { ObservedPod, ObservedSecret } from "../plan/observed.ts";
import { namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";

const MADE_AT = "synod.dev/key-made-at";
const ROTATED_AT = "synod.dev/key-rotated-at";

/** When the current key was created (in milliseconds since 1970), and for which value of `security.keyRotatedAt`. */
export interface KeyOrigin {
  readonly madeMs: number;
  readonly rotatedAt: string | null;
}

/**
 * The Secret with a cluster's keys. It has no owner, so it outlives a deleted PaxosCluster just like the volumes.
 * Members that are restarted on these volumes with a different key could not talk to members that still run with the
 * old one.
 */
export function makeSecret(
  { metadata }: PaxosCluster,
  keys: ClusterKeys,
  made: KeyOrigin,
  files: Files = {},
): V1Secret {
  const { labels, annotations } = keptMetadata(metadata.name);
  return {
    apiVersion: "v1",
    kind: "Secret",
    type: "Opaque",
    metadata: {
      name: namesOf(metadata.name).keySecret,
      namespace: metadata.namespace,
      labels,
      annotations: { ...annotations, ...annotationsOf(made) },
    },
    data: { ...secretDataOf(files), ...secretData(keys) },
  };
}

/**
 * A patch that sets the keys, if the Secret still has the given version. `made` is null if the current key is
 * unchanged.
 */
export function secretPatch(resourceVersion: string, keys: ClusterKeys, made: KeyOrigin | null): object {
  return {
    metadata: { resourceVersion, ...(made === null ? {} : { annotations: annotationsOf(made) }) },
    data: { ...secretData(keys), ...(keys.previous === null ? { previous: null } : {}) },
  };
}

/** The keys in a Secret, or null if there is no valid current key. */
export function readKeys({ data }: V1Secret): ClusterKeys | null {
  const current = decode(data?.["current"]);
  return current === null ? null : { current, previous: decode(data?.["previous"]) };
}

/**
 * Throws `SYNOD_ERR_BAD_REQUEST` if the Secret has no valid key. It is not replaced automatically, because the members
 * read it too.
 */
export function observeSecret(secret: V1Secret): ObservedSecret {
  const keys = readKeys(secret);
  const { uid = "", name, annotations, creationTimestamp } = secret.metadata ?? {};
  if (keys === null) {
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `The Secret ${name} has no valid key: "current" must be 64 hex digits. Delete the Secret, and the controller creates a new one.`,
    );
  }
  const madeMs = Date.parse(annotations?.[MADE_AT] ?? String(creationTimestamp ?? ""));
  const { current, previous } = keys;
  return {
    uid,
    current: fingerprintOf(current),
    previous: previous === null ? null : fingerprintOf(previous),
    madeMs: Number.isFinite(madeMs) ? madeMs : 0,
    rotatedAt: annotations?.[ROTATED_AT] ?? null,
  };
}

/** The annotation that makes a pod's kubelet mount a new key: the key's fingerprint and the time. */
export function announcement(key: string, atMs: number): string {
  return `${key} ${new Date(atMs).toISOString()}`;
}

export function readAnnouncement(text: string | undefined): ObservedPod["announced"] {
  const [key = "", time = ""] = (text ?? "").split(" ", 2);
  const atMs = Date.parse(time);
  return key === "" || !Number.isFinite(atMs) ? null : { key, atMs };
}

/** Reads the keys of a cluster. Null if that fails, which the next pass reports. */
export async function fetchKeyRing(
  client: KubeClient,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): Promise<KeyRing | null> {
  const secret = await client
    .get<V1Secret>({ kind: "Secret", namespace, name: namesOf(name).keySecret })
    .catch(() => null);
  const keys = readKeys(secret ?? {});
  return keys === null ? null : ringOf(keys);
}

function secretData({ current, previous }: ClusterKeys): Record<string, string> {
  return secretDataOf({ current, ...(previous === null ? {} : { previous }) });
}

function decode(data: string | undefined): string | null {
  const key = Buffer.from(data ?? "", "base64")
    .toString("utf8")
    .trim()
    .toLowerCase();
  return isKey(key) ? key : null;
}

function annotationsOf({ madeMs, rotatedAt }: KeyOrigin): Record<string, string> {
  return { [MADE_AT]: new Date(madeMs).toISOString(), ...(rotatedAt === null ? {} : { [ROTATED_AT]: rotatedAt }) };
}
