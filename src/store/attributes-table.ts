import { atLimit } from "../base/limit-reached.ts";
import { ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import { ByteWriter } from "../base/codec/byte-writer.ts";
import { LIMITS } from "../base/limits.ts";
import type { FrozenTable, StateTable } from "../engine/state/state-table.ts";

/** The facts about a member that only etcd's clients need. No quorum depends on it. */
export interface AttributesEntry {
  /** The id that etcd's clients see, as 16 hex digits. */
  readonly etcdId: string;
  /**
   * synod's id of the member. Null from `member add` until a process claims the entry, and never changed afterward
   * (rule 13, lost disk, new member).
   */
  readonly memberId: string | null;
  /** Whether the leader promotes the member as soon as it has caught up. */
  readonly autoPromote: boolean;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
}

export interface VersionedAttributes {
  /** Grows by one with each change. */
  readonly version: number;
  readonly entries: readonly AttributesEntry[];
}

const RECORD_KIND = 11;

/**
 * The members' attributes for etcd's API. The table is small and rarely changes, so its only operation is a
 * compare-and-swap of all entries.
 */
export class AttributesTable implements StateTable, VersionedAttributes {
  readonly recordKind = RECORD_KIND;
  version = 0;
  entries: readonly AttributesEntry[] = [];

  get size(): number {
    return this.entries.length;
  }

  /** Replaces all entries if `version` is the table's next version. Otherwise it does nothing. */
  swap({ version, entries }: VersionedAttributes): void {
    if (version !== this.version + 1) return;
    this.version = version;
    this.entries = entries;
  }

  clear(): void {
    this.entries = [];
  }

  freeze(): FrozenTable {
    const { version, entries } = this;
    return {
      size: entries.length,
      writeCounters: (writer) => void writer.u53(version),
      *writeRecords(writer) {
        for (const entry of entries)
          yield void writer.bytes(writeEntry(new ByteWriter().u8(RECORD_KIND), entry).view());
      },
    };
  }

  readCounters(reader: ByteReader): void {
    this.version = reader.u53();
  }

  readRecord(reader: ByteReader): void {
    this.entries = [...this.entries, readEntry(reader)];
  }
}

export function writeAttributes(writer: ByteWriter, { version, entries }: VersionedAttributes): ByteWriter {
  return entries.reduce(writeEntry, writer.u53(version));
}

/** Decodes the member attributes in a `swapAttributes` command. Throws `DecodeError`. */
export function attributesOf(command: Uint8Array): VersionedAttributes {
  if (command.length > LIMITS.memberAttributesBytes.value)
    throw atLimit("memberAttributesBytes", new DecodeError("the member attributes are too large"));
  const reader = new ByteReader(command.subarray(1));
  const version = reader.u53();
  const entries: AttributesEntry[] = [];
  while (reader.remaining > 0) entries.push(readEntry(reader));
  return { version, entries };
}

function writeEntry(writer: ByteWriter, entry: AttributesEntry): ByteWriter {
  writer.text(entry.etcdId).text(entry.memberId ?? "");
  writer.u8(entry.autoPromote ? 1 : 0);
  for (const urls of [entry.peerUrls, entry.clientUrls]) {
    writer.u32(urls.length);
    for (const url of urls) writer.text(url);
  }
  return writer;
}

function readEntry(reader: ByteReader): AttributesEntry {
  const [etcdId, memberId] = [reader.text(), reader.text() || null];
  if (!/^[0-9a-f]{16}$/.test(etcdId) || (memberId !== null && !/^[0-9a-f]{32}$/.test(memberId)))
    throw new DecodeError("an id in the member attributes is malformed");
  const readUrls = (): string[] => Array.from({ length: reader.count(4) }, () => reader.text());
  return { etcdId, memberId, autoPromote: reader.boolean(), peerUrls: readUrls(), clientUrls: readUrls() };
}
