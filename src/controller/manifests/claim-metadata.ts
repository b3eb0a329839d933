import type { V1ObjectMeta } from "@kubernetes/client-node";
import { GIVEN_METADATA_ANNOTATION } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { keptMetadata } from "./kept-objects.ts";

type Metadata = Pick<V1ObjectMeta, "labels" | "annotations">;

/**
 * The labels and annotations of `spec.storage`. An extra annotation lists them, to tell them apart from those that
 * others add.
 */
export function claimMetadata({ spec }: PaxosCluster): Metadata {
  const { labels = {}, annotations = {} } = spec.storage;
  if (Object.keys({ ...labels, ...annotations }).length === 0) return {};
  const record = JSON.stringify({ labels, annotations });
  return { labels, annotations: { ...annotations, [GIVEN_METADATA_ANNOTATION]: record } };
}

export function recordIn(metadata: Metadata | undefined): string | undefined {
  return metadata?.annotations?.[GIVEN_METADATA_ANNOTATION];
}

/**
 * A merge patch that gives a claim the labels and annotations of `spec.storage`, and removes those of earlier specs.
 */
export function claimMetadataPatch(cluster: PaxosCluster, live: Metadata | undefined): object {
  const earlier = parseRecord(recordIn(live));
  const { labels, annotations } = claimMetadata(cluster);
  return {
    labels: { ...removalOf(earlier?.labels), ...labels },
    annotations: {
      ...removalOf({ ...earlier?.annotations, [GIVEN_METADATA_ANNOTATION]: "" }),
      ...annotations,
      ...keptMetadata(cluster.metadata.name).annotations,
    },
  };
}

function removalOf(entries: object | undefined): object {
  return Object.fromEntries(Object.keys(entries ?? {}).map((key) => [key, null]));
}

function parseRecord(record = "null"): Metadata | null {
  try {
    return JSON.parse(record) as Metadata | null;
  } catch {
    return null;
  }
}
