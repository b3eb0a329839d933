import { memberId, slot } from "../../paxos/ids.ts";
import { bootstrappedAt, MAX_ANCESTORS, type Origin } from "../storage/directory/origin.ts";
import type { BootstrapRecord } from "../storage/interface.ts";
import type { ConfiguredMember } from "./types.ts";

/** The restored, recovered or imported state that a new cluster starts with. */
export interface Inheritance extends Pick<Origin, "how" | "revision" | "archive"> {
  readonly predecessor?: { readonly cluster: string; readonly slot: number; readonly origin: Origin } | undefined;
}

export interface Beginning {
  /** A new, random id. */
  readonly cluster: string;
  readonly voters: readonly ConfiguredMember[];
  /** Milliseconds since 1970. */
  readonly nowMs: number;
  /** Omitted if the cluster starts with an empty state. */
  readonly from?: Inheritance;
}

/**
 * Builds the bootstrap record of a new cluster; see docs/explanation/bootstrap.md. The cluster exists once a voter has
 * saved this record.
 */
export function newBootstrapRecord({ cluster, voters, nowMs, from }: Beginning): BootstrapRecord {
  return firstRecord(cluster, voters, { ...bootstrappedAt(nowMs), ...(from && inherit(from)) });
}

function inherit({ predecessor, ...from }: Inheritance): Partial<Origin> {
  if (predecessor === undefined) return from;
  const last = { cluster: predecessor.cluster, slot: predecessor.slot, revision: from.revision };
  return { ...from, ancestors: [last, ...predecessor.origin.ancestors].slice(0, MAX_ANCESTORS) };
}

/** The bootstrap record of a cluster's first voters. A voter that missed it rebuilds it from a peer's status. */
export function firstRecord(
  cluster: string,
  initialMembers: readonly ConfiguredMember[],
  origin: Origin,
): BootstrapRecord {
  const voters = initialMembers.map(({ id, name, address }) => ({ id: memberId(id), name, address }));
  return { cluster, origin, configuration: { voters, learners: [], removed: [] }, configurationSlot: slot(0) };
}
