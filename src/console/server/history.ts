import { leaseToText } from "../../store/leases/lease-text.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { History, Version, Versions } from "../answers.ts";
import { oneKey } from "../../store/key-range.ts";
import { NO_LEASE } from "../../store/records.ts";
import type { Reader } from "./reader.ts";

const MAX_VERSIONS = 12;

/** The versions of a key, without their values. A `revision` of 0 chooses the current one. */
export async function readHistory(reader: Reader, key: Uint8Array, revision: number): Promise<History> {
  const latest = await versionsFrom(reader, key, 0, MAX_VERSIONS);
  return { latest, chosen: revision === 0 ? latest : await versionsFrom(reader, key, revision, 2) };
}

export async function readValue(reader: Reader, key: Uint8Array, revision: number): Promise<{ base64: string }> {
  const [item] = (await reader.range(oneKey(key), { limit: 1, revision })).items;
  if (item === undefined) throw new SynodError("SYNOD_ERR_NOT_FOUND");
  return { base64: Buffer.from(item.value).toString("base64") };
}

/** Lists a key's versions backwards from `revision`, with one read each. A watch would scan all keys' changes. */
async function versionsFrom(reader: Reader, key: Uint8Array, revision: number, limit: number): Promise<Versions> {
  const versions: Version[] = [];
  try {
    while (versions.length < limit) {
      const page = await reader.range(oneKey(key), { limit: 1, only: "keys", revision });
      if (page.items[0] === undefined) {
        const found = await reader.read<"deletion">({ type: "deletion", key, revision });
        return { versions, end: "created", deletion: found.deletion ?? undefined };
      }
      const { modRevision, version, timeMs, author } = page.items[0];
      const lease = page.items[0].lease === NO_LEASE ? null : leaseToText(page.items[0].lease);
      const lastRevision = revision || page.revision;
      versions.push({ modRevision, version, lastRevision, lease, timeMs, author });
      if (version === 1) return { versions, end: "created" };
      revision = modRevision - 1;
    }
    return { versions, end: "limit" };
  } catch (error) {
    if (error instanceof SynodError && error.code === "SYNOD_ERR_COMPACTED") return { versions, end: "compacted" };
    throw error;
  }
}
