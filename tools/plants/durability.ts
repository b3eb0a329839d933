import type { Plant } from "./plant.ts";
import { NO_VOTE_CHECK, NO_DURABLE_BALLOT_CHECK, NO_REPORT_CHECK } from "./disabled-checks.ts";

/** Rules 5, 6, 13 to 15, 20 and 21: what a disk keeps, and what a member may rely on. */
export const DURABILITY: readonly Plant[] = [
  {
    name: "promise-before-its-sync",
    rule: "5",
    mistake: "A promise is sent before it is durable.",
    patches: [
      {
        file: "paxos/acceptor.ts",
        replace: '    outbox.sendWhenDurable(from, { type: "promise",',
        by: '    outbox.send(from, { type: "promise",',
      },
      NO_DURABLE_BALLOT_CHECK,
      NO_REPORT_CHECK,
    ],
  },
  {
    name: "ack-before-its-sync",
    rule: "5",
    mistake: "An acknowledgement is sent before the accepted entries are durable.",
    patches: [
      {
        file: "paxos/acceptor.ts",
        replace: "    this.#context.outbox.sendWhenDurable(this.#ackTo, ack);",
        by: "    this.#context.outbox.send(this.#ackTo, ack);",
      },
      NO_VOTE_CHECK,
    ],
  },
  {
    name: "own-vote-before-its-sync",
    rule: "5",
    mistake: "A leader counts its own vote before it is durable.",
    patches: [
      {
        file: "paxos/phase-two.ts",
        replace: "    this.#ownAccepts.push({ slot, record });\n",
        by: "    this.#ownAccepts.push({ slot, record });\n    this.#ownThrough = slot;\n",
      },
    ],
  },
  {
    name: "prepare-before-its-round",
    rule: "5a",
    mistake: "Prepares are sent before the round is durable, so the next boot uses the same round again.",
    patches: [
      {
        file: "paxos/phase-one.ts",
        replace: "    else outbox.sendWhenDurable(peer, message);",
        by: "    else outbox.send(peer, message);",
      },
      NO_DURABLE_BALLOT_CHECK,
    ],
  },
  {
    name: "successor-leads-before-its-round",
    rule: "5a",
    mistake: "The successor of a leader that resigned wins with the others' promises, before its own round is durable.",
    patches: [{ file: "paxos/phase-one.ts", replace: "if (!this.hasOwnPromise) return false;", by: "" }],
  },
  {
    name: "ballot-is-used-again",
    rule: "5a",
    mistake: "After a restart, a member campaigns again at its own ballot, although it may have led there before.",
    patches: [
      {
        file: "paxos/acceptor.ts",
        replace: "this.#promised.round, aboveRound) + 1;",
        by: "this.#promised.round, aboveRound) + (this.#promised.memberId === this.#context.self && aboveRound <= this.#promised.round && this.#ownRound > 0 ? 0 : 1);",
      },
      {
        file: "paxos/acceptor.ts",
        replace: 'assert(compareBallots(ballot, this.#promised) > 0, "a message"); this.#ownRound = round;',
        by: "this.#ownRound = round;",
      },
      {
        file: "paxos/acceptor.ts",
        replace:
          '#raisePromise(ballot: Ballot): void { assert(compareBallots(ballot, this.#promised) > 0, "a message");',
        by: "#raisePromise(ballot: Ballot): void {",
      },
    ],
  },
  {
    name: "start-trusts-the-page-cache",
    rule: "5b",
    mistake: "A starting member treats everything that it reads as durable, without syncing or rewriting it.",
    patches: [
      { file: "engine/storage/recovery/recover-wal.ts", replace: "(file) => file.datasync()", by: "async () => {}" },
      { file: "engine/storage/recovery/recover-wal.ts", replace: "if (end !== null) index", by: "index" },
      {
        file: "engine/storage/recovery/recover-wal.ts",
        replace: "  const kept = tail.offset === 0 ? segments.slice(0, -1) : segments;\n",
        by: "  const kept = segments;\n",
      },
      {
        file: "engine/storage/recovery/recover-wal.ts",
        replace:
          "    synced: tail.synced,\n    carried: tail.records,\n    nextSequence: tail.sequence,\n    nextRecord: tail.firstRecord,\n",
        by: "    synced: { segment: nextSegment - 1, offset: tail.end },\n    carried: [],\n    nextSequence: tail.sequence + 1,\n    nextRecord: tail.firstRecord + tail.records.length,\n",
      },
    ],
  },
  {
    name: "failed-sync-is-repeated",
    rule: "5b",
    mistake: "After a failed sync the same pages are synced again, although the kernel considers them clean.",
    patches: [
      {
        file: "engine/storage/wal/wal-writer.ts",
        replace: "      if (error !== null) return void retry(error);\n",
        by: `      if (error !== null) {
        return void current.file.datasync().then(() => {
          current.end += batchBytes(records.bytes.length);
          this.#syncs += 1;
          this.#synced = { segment: current.segment, offset: current.end };
          onDone(null);
        }, onDone);
      }
`,
      },
    ],
  },
  {
    name: "failed-sync-is-ignored",
    rule: "15",
    mistake: "A failed sync counts as successful.",
    patches: [
      {
        file: "engine/storage/wal/wal-writer.ts",
        replace: "      if (error !== null) return onDone(error);\n",
        by: '      if ((error as { code?: string } | null)?.code === "ENOSPC") return onDone(error);\n',
      },
    ],
  },
  {
    name: "full-leader-goes-on",
    rule: "15",
    mistake: "A leader with a full disk refuses growing writes, but does not hand over.",
    patches: [
      {
        file: "engine/member/quota/space-guard.ts",
        replace: "    if (refuses && this.#context.core.leads) this",
        by: "    if (refuses && this.#context.core.leads && !this.#space.full) this",
      },
    ],
  },
  {
    name: "no-reserve",
    rule: "15",
    mistake: "There is no reserve file for a full disk.",
    patches: [
      {
        file: "engine/storage/wal/segment-allocator.ts",
        replace: "    void this.#serially(() => this.#ensureReserve());\n",
        by: "",
      },
      {
        file: "engine/storage/wal/segment-allocator.ts",
        replace: "    await this.#ensureReserve();\n    if (!this.#closed) this.#setFull(!this.#reserveReady);",
        by: "    if (!this.#closed) this.#setFull(false);",
      },
    ],
    test: "engine/storage/full-disk.test.ts",
  },
  {
    name: "checksums-are-not-compared",
    rule: "6",
    mistake: "Members exchange the checksums of their states, but do not compare them.",
    patches: [
      {
        file: "engine/member/forks/state-hash-check.ts",
        replace: "      else if (own !== null) return slot;",
        by: "",
      },
    ],
    test: "engine/member/forks/fork-guard.long.test.ts",
  },
  {
    name: "snapshot-of-another-moment",
    rule: "6",
    mistake: "A snapshot reads the live state while it is written, but names the slot at which it started.",
    patches: [
      {
        file: "engine/member/snapshots/snapshot-taker.ts",
        replace: "state.snapshot()",
        by: "{ chunks: function* () { yield* state.snapshot().chunks(); }, release: () => {} } as never",
      },
      {
        file: "engine/member/apply/restore-state.ts",
        replace: "    if (state.checksum !== reader.handle.checksum) throw",
        by: "    if (reader.size < 0) throw",
      },
      {
        file: "engine/state/snapshot-check.ts",
        replace: "if (this.#position?.checksum !== checksum)",
        by: "if (this.#position === null || checksum < 0)",
      },
      {
        file: "engine/member/apply/applier.ts",
        replace:
          '    assert(state.checksum === handle.checksum, "a restored state has the checksum of its snapshot");\n',
        by: "",
      },
    ],
  },
  {
    name: "bad-batch-ends-the-log",
    rule: "14",
    mistake: "A batch with a wrong checksum counts as the end of the log.",
    patches: [
      {
        file: "engine/storage/recovery/segment-scan.ts",
        replace:
          '    if (read.kind === "bad") throw corrupt(file, offset, read.why);\n    if (read.kind !== "batch") {',
        by: '    if (read.kind === "bad") break;\n    if (read.kind !== "batch") {',
      },
      {
        file: "engine/storage/recovery/segment-scan.ts",
        replace: "  if (end !== null && last.end !== end) throw",
        by: "  if (end !== null && last.end > end) throw",
      },
    ],
  },
  {
    name: "bad-end-is-unwritten",
    rule: "14",
    mistake: "A batch with a wrong checksum and nothing behind it counts as never written.",
    patches: [
      {
        file: "engine/storage/recovery/segment-scan.ts",
        replace: "import { readRecords }",
        by: 'import { SECTOR_BYTES, sectorTag } from "../wal/sector.ts";\nimport { readRecords }',
      },
      {
        file: "engine/storage/recovery/segment-scan.ts",
        replace:
          '    if (read.kind === "bad") throw corrupt(file, offset, read.why);\n    if (read.kind !== "batch") {',
        by: '    const rest = bytes.subarray(offset);\n    const tag = sectorTag(bytes, offset);\n    const nothingBehind = rest.every((byte, at) => byte === 0 || sectorTag(rest, at - (at % SECTOR_BYTES)) === tag);\n    if (read.kind === "bad" && end === null && nothingBehind) break;\n    if (read.kind === "bad") throw corrupt(file, offset, read.why);\n    if (read.kind !== "batch") {',
      },
    ],
  },
  {
    name: "torn-batch-is-corrupt",
    rule: "14",
    mistake: "If a power cut leaves only the later sectors of a batch, the batch counts as corrupt.",
    patches: [
      {
        file: "engine/storage/recovery/unwritten-space.ts",
        replace: "    if (bits <= 1) continue;\n",
        by: '    if (bits <= 1) continue;\n    if (at > offset && isZero(bytes, at - SECTOR_BYTES, at)) throw corrupt(file, at, "a sector that was written follows one that was not");\n',
      },
    ],
  },
  {
    name: "snapshot-is-not-synced",
    rule: "20",
    mistake: "A snapshot is not synced before the log is cut.",
    patches: [
      {
        file: "engine/storage/disk/replace-file.ts",
        replace: "    await file.datasync();\n",
        by: "    if (check === undefined) await file.datasync();\n",
      },
    ],
  },
  {
    name: "snapshot-forgets-idempotency-keys",
    rule: "20",
    mistake: "A snapshot does not contain the used idempotency keys.",
    patches: [
      {
        file: "store/deduplication/idempotency-table.ts",
        replace: "const entries = this.#byAge.clone();",
        by: "const entries: OrderedMap<number, IdempotencyEntry> = numberMap();",
      },
    ],
  },
  {
    name: "cut-log-forgets-promises",
    rule: "21",
    mistake: "The header of a new segment does not repeat the promise.",
    patches: [
      {
        file: "engine/storage/wal/wal-writer.ts",
        replace: "writeSegmentHeader(writer, { segment, sizeBytes, promised, ownRound,",
        by: "writeSegmentHeader(writer, { segment, sizeBytes, promised: { ...promised, round: 0 }, ownRound: Math.min(ownRound, 0),",
      },
    ],
  },
  {
    name: "installing-drops-entries-above",
    rule: "21",
    mistake: "Installing a snapshot removes the entries accepted above it.",
    patches: [
      {
        file: "paxos/replica-log.ts",
        replace: "if (held <= slot) this.#entries.delete(held);",
        by: "this.#entries.delete(held);",
      },
      {
        file: "paxos/replica-log.ts",
        replace: "if (this.#last < slot) this.#last = slot;",
        by: "this.#last = slot;",
      },
      {
        file: "paxos/replica-log.ts",
        replace:
          "      assert(entry !== undefined, () => `slot ${slot} is held when it is marked chosen`);\n      if (!entry.chosen) this",
        by: "      if (entry !== undefined && !entry.chosen) this",
      },
    ],
  },
  {
    name: "cut-before-the-snapshot",
    rule: "20",
    mistake: "The log is cut before the snapshot that replaces it is written.",
    patches: [
      {
        file: "engine/storage/directory-storage.ts",
        replace: "      await snapshots.write(handle, chunks);\n",
        by: "      await segments.truncate(handle.slot, wal.syncedSegment);\n      await snapshots.write(handle, chunks);\n",
      },
    ],
  },
];
