import type { V1ConfigMap } from "@kubernetes/client-node";
import type { BootstrapBody } from "../../engine/calls/member-client.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { isClusterId } from "../../paxos/ids.ts";
import { keptMetadata } from "../manifests/kept-objects.ts";
import type { ObservedBootstrap } from "../plan/observed.ts";
import { namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { newBootstrapRecord } from "../../engine/cluster/bootstrap-record.ts";
import { listOf } from "../../base/input/checks.ts";
import { readMember } from "../../engine/storage/directory/origin.ts";
import { tryJson } from "../../base/input/json.ts";

type Voter = ObservedBootstrap["voters"][number];

/**
 * The bootstrap record as a ConfigMap (rule 13, lost disk, new member). It is immutable, and the API server rejects
 * duplicate names, so a second bootstrap cannot replace the first. It has no owner, because it must exist for as long
 * as a volume does.
 */
export function makeBootstrap({ metadata }: PaxosCluster, cluster: string, voters: readonly Voter[]): V1ConfigMap {
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      name: namesOf(metadata.name).bootstrapConfigMap,
      namespace: metadata.namespace,
      ...keptMetadata(metadata.name),
    },
    immutable: true,
    data: { cluster, voters: JSON.stringify(voters) },
  };
}

/** Throws `SYNOD_ERR_CORRUPT` if the record is malformed, which must not be mistaken for a missing record. */
export function readBootstrap({ metadata, data }: V1ConfigMap): ObservedBootstrap {
  const cluster = data?.["cluster"] ?? "";
  const voters = parseVoters(data?.["voters"] ?? "");
  if (!isClusterId(cluster) || voters === null) {
    throw new SynodError(
      "SYNOD_ERR_CORRUPT",
      `The ConfigMap ${metadata?.name} does not hold a valid bootstrap record, so its cluster is left unchanged. Restore the ConfigMap, or delete it to have it recreated.`,
    );
  }
  return { uid: metadata?.uid ?? "", cluster, voters };
}

/** The record to send to members. It uses the ConfigMap's creation time, so that every member gets the same origin. */
export function bootstrapOf(record: V1ConfigMap): BootstrapBody {
  const { cluster, voters } = readBootstrap(record);
  return newBootstrapRecord({ cluster, voters, nowMs: new Date(record.metadata?.creationTimestamp ?? 0).getTime() });
}

function parseVoters(text: string): readonly Voter[] | null {
  const voters = tryJson(listOf(readMember), text);
  return voters?.length === 0 ? null : voters;
}
