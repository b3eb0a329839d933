import { Readable } from "node:stream";
import { describe, expect, it } from "vitest";
import { ZERO_BALLOT } from "../../../../src/paxos/ballot.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import type { SnapshotHandle } from "../../../../src/paxos/records.ts";
import type { PeerMessage } from "../../../../src/engine/member/peers/peer-messages.ts";
import { SnapshotFetch } from "../../../../src/engine/member/snapshots/snapshot-fetch.ts";
import { SnapshotServer } from "../../../../src/engine/member/snapshots/snapshot-server.ts";
import { memberIdOf, scenarioConfiguration } from "../../../../src/simulation/scenario/names.ts";
import { encodeCommand } from "../../../../src/store/commands.ts";
import { STORE, StoreState } from "../../../../src/store/store-state.ts";
import type { SnapshotReader, Storage } from "../../../../src/engine/storage/interface.ts";

const SERVER = memberIdOf(1);
const FETCHER = memberIdOf(2);
const VALUES = 8;
const VALUE_BYTES = 100_000;
/** The snapshot has about 80 parts, and a window has 16. */
const PART_BYTES = 10_000;

interface StoredSnapshot {
  readonly handle: SnapshotHandle;
  readonly bytes: Uint8Array;
}

/** A state that needs several parts, at slot `at`. */
function stateAt(at: number): { state: StoreState; snapshot: StoredSnapshot } {
  const state = new StoreState();
  for (let index = 0; index < VALUES; index++) {
    const value = new Uint8Array(VALUE_BYTES).fill(index + at);
    state.apply(
      slot(index + 1),
      encodeCommand({ type: "put", key: Uint8Array.of(index), value, prevRevision: null, retry: { kind: "none" } }),
    );
  }
  const bytes = Buffer.concat([...state.snapshot().chunks()]);
  const configuration = scenarioConfiguration(2);
  const handle = {
    slot: slot(at),
    configuration,
    configurationSlot: slot(0),
    leaderBallot: ZERO_BALLOT,
    leaderChanges: 0,
    epochs: [],
    promised: ZERO_BALLOT,
    cluster: "c".repeat(32),
    checksum: state.checksum,
  };
  return { state, snapshot: { handle, bytes } };
}

function reader({ handle, bytes }: StoredSnapshot): SnapshotReader {
  return {
    handle,
    size: bytes.length,
    read: async (offset, length) => bytes.subarray(offset, offset + length),
    close: async () => {},
  };
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** A member that serves a snapshot and one that fetches it. Messages wait until the test delivers them. */
class Transfer {
  nowMs = 0;
  busy = false;
  needed = true;
  readonly stored: { newest: StoredSnapshot };
  readonly toServer: PeerMessage[] = [];
  readonly toFetcher: PeerMessage[] = [];
  readonly installed: SnapshotHandle[] = [];
  /** The bytes of all parts that the server sent. */
  sentBytes = 0;
  readonly pauses: (() => void)[] = [];
  readonly written: Uint8Array[] = [];
  /** Whether the fetching member's disk has verified the snapshot. */
  verified = Promise.resolve();
  server: SnapshotServer;
  readonly fetch: SnapshotFetch;

  constructor(at = 10) {
    this.stored = { newest: stateAt(at).snapshot };
    this.server = this.newServer();
    this.fetch = new SnapshotFetch(
      {
        machine: STORE,
        partBytes: PART_BYTES,
        nowMs: () => this.nowMs,
        send: (_to, message) => void this.toServer.push(message),
        write: async (_handle, chunks) => {
          for await (const chunk of chunks) this.written.push(chunk);
          await this.verified;
        },
        needs: () => this.needed,
        install: async (handle) => void this.installed.push(handle),
        failed: (error) => {
          throw error;
        },
      },
      SERVER,
      slot(1),
    );
  }

  newServer(): SnapshotServer {
    const storage = { openSnapshot: async () => reader(this.stored.newest) } as Partial<Storage> as Storage;
    return new SnapshotServer(storage, {
      partBytes: PART_BYTES,
      nowMs: () => this.nowMs,
      send: (_to, message) => {
        if (message.type === "snapshotChunk") this.sentBytes += message.bytes.length;
        this.toFetcher.push(message);
      },
      requestSnapshot: () => {},
      busy: () => this.busy,
      after: (_ms, task) => void this.pauses.push(task),
      failed: (error) => {
        throw error;
      },
    });
  }

  /** Delivers all waiting messages, once in each direction. Returns false if there were none. */
  async exchange(): Promise<boolean> {
    const [requests, replies] = [this.toServer.splice(0), this.toFetcher.splice(0)];
    for (const message of requests) if (message.type === "snapshotRequest") void this.server.answer(FETCHER, message);
    for (const message of replies) {
      if (message.type === "snapshotChunk") this.fetch.take(SERVER, message);
      if (message.type === "snapshotUnavailable") this.fetch.unavailable(SERVER);
    }
    for (let turns = 0; turns < 4; turns++) await turn();
    return requests.length + replies.length > 0;
  }

  async runToEnd(): Promise<void> {
    while (await this.exchange());
  }
}

describe("a snapshot transfer", () => {
  it("has a window of parts on its way in each round trip, but no more, and installs the whole snapshot", async () => {
    const transfer = new Transfer();
    let exchanges = 0;
    for (; await transfer.exchange(); exchanges++) expect(transfer.toFetcher.length).toBeLessThanOrEqual(16);
    expect(transfer.written.length).toBeGreaterThan(80);
    expect(exchanges).toBeLessThan(16);
    expect(transfer.installed).toEqual([transfer.stored.newest.handle]);
  });

  it("sends nothing twice if parts take longer than its timeout", async () => {
    const transfer = new Transfer();
    do {
      transfer.nowMs += 2_000;
      transfer.fetch.tick();
    } while (await transfer.exchange());
    expect([transfer.installed.length, transfer.sentBytes]).toEqual([1, transfer.stored.newest.bytes.length]);
  });

  it.each([0, 7, 15])("requests part %i of a window again if it was lost", async (lost) => {
    const transfer = new Transfer();
    for (let steps = 0; steps < 3; steps++) await transfer.exchange();
    expect(transfer.toFetcher.splice(lost, 1)).toHaveLength(1);
    await transfer.runToEnd();
    expect(Buffer.concat(transfer.written).equals(transfer.stored.newest.bytes)).toBe(true);
  });

  it("ignores repeated parts", async () => {
    const transfer = new Transfer();
    for (;;) {
      const [part] = transfer.toFetcher;
      if (!(await transfer.exchange())) break;
      if (part?.type === "snapshotChunk") transfer.fetch.take(SERVER, part);
    }
    expect(transfer.installed).toEqual([transfer.stored.newest.handle]);
  });

  it("continues after a restart of the serving member", async () => {
    const transfer = new Transfer();
    for (let steps = 0; steps < 4; steps++) await transfer.exchange();
    const before = transfer.written.length;
    expect(before).toBeGreaterThan(0);
    transfer.server = transfer.newServer();
    transfer.toServer.length = 0;
    transfer.toFetcher.length = 0;
    transfer.nowMs += 3_000;
    transfer.fetch.tick();
    const [again] = transfer.toServer;
    expect(again).toMatchObject({ type: "snapshotRequest", slot: 10 });
    expect((again as { offset: number }).offset).toBeGreaterThan(0);
    await transfer.runToEnd();
    expect(transfer.installed.length).toBe(1);
  });

  it("is abandoned when the serving member has replaced the snapshot", async () => {
    const transfer = new Transfer();
    for (let steps = 0; steps < 4; steps++) await transfer.exchange();
    transfer.stored.newest = stateAt(20).snapshot;
    transfer.server = transfer.newServer();
    transfer.toServer.length = 0;
    transfer.toFetcher.length = 0;
    transfer.nowMs += 3_000;
    transfer.fetch.tick();
    await transfer.exchange();
    expect(transfer.toFetcher).toEqual([{ type: "snapshotUnavailable", minSlot: 1 }]);
  });

  for (const [which, as, moreBytes] of [
    ["an earlier snapshot", 10, 0],
    ["a snapshot of the same slot and another size", 20, 1],
  ] as const) {
    it(`ignores a late part of ${which}, even at the expected offset`, async () => {
      const transfer = new Transfer(20);
      for (let steps = 0; steps < 4; steps++) await transfer.exchange();
      const offset = Buffer.concat(transfer.written).length;
      expect(offset).toBeGreaterThan(0);
      const { handle, bytes } = stateAt(10).snapshot;
      const late = bytes.subarray(offset, offset + PART_BYTES);
      transfer.fetch.take(SERVER, {
        type: "snapshotChunk",
        handle: { ...handle, slot: slot(as) },
        size: bytes.length + moreBytes,
        offset,
        bytes: late,
      });
      await transfer.runToEnd();
      const { newest } = transfer.stored;
      expect(Buffer.concat(transfer.written).equals(newest.bytes)).toBe(true);
      expect(transfer.installed).toEqual([newest.handle]);
    });
  }

  it("ends without a snapshot once the member has caught up from the log", async () => {
    const transfer = new Transfer();
    for (let steps = 0; steps < 4; steps++) await transfer.exchange();
    transfer.needed = false;
    transfer.fetch.tick();
    await turn();
    expect([transfer.fetch.ended, transfer.installed]).toEqual([true, []]);
  });

  it("is not abandoned while the disk verifies the snapshot, or the state would never follow what is on disk", async () => {
    const transfer = new Transfer();
    let verify = (): void => {};
    transfer.verified = new Promise((resolve) => (verify = resolve));
    await transfer.runToEnd();
    expect(transfer.installed).toEqual([]);
    for (let seconds = 0; seconds < 60; seconds++) {
      transfer.nowMs += 1_000;
      transfer.fetch.tick();
    }
    verify();
    await turn();
    expect(transfer.installed.length).toBe(1);
  });

  it("is abandoned after fifteen requests without an answer", async () => {
    const transfer = new Transfer();
    await transfer.exchange();
    transfer.toFetcher.length = 0;
    for (let seconds = 0; seconds < 16; seconds++) {
      expect(transfer.fetch.ended).toBe(false);
      transfer.nowMs += 1_000;
      transfer.fetch.tick();
    }
    expect(transfer.fetch.ended).toBe(true);
  });

  it("slows down while clients wait for the serving member", async () => {
    const transfer = new Transfer();
    transfer.busy = true;
    await transfer.exchange();
    expect(transfer.toFetcher).toEqual([]);
    transfer.pauses.splice(0).forEach((go) => go());
    await turn();
    await turn();
    expect(transfer.toFetcher.length).toBe(1);
  });

  it("reads no further part if the server closes during a pause", async () => {
    const transfer = new Transfer();
    transfer.busy = true;
    await transfer.exchange();
    await transfer.server.close();
    transfer.pauses.splice(0).forEach((go) => go());
    await turn();
    expect(transfer.toFetcher).toEqual([]);
  });

  it("keeps the log above the snapshot until the peer stops asking", async () => {
    const transfer = new Transfer();
    await transfer.runToEnd();
    expect(transfer.server.lowestSlot).toBe(10);
    transfer.nowMs += 11_000;
    await transfer.server.tick();
    expect(transfer.server.lowestSlot).toBe(Infinity);
  });
});

it.each([
  ["is whole", {}, ["stored", "installed"]],
  ["lacks its end", { cut: 1 }, ["failed"]],
  ["has another state than its header says", { checksum: 1 }, ["failed"]],
  ["is older than the member asked for", { minSlot: 11 }, []],
  ["the disk does not take, because it has a newer one", { takes: false }, []],
])("a fetched snapshot that %s", async (_, given, expected) => {
  const { handle, bytes } = stateAt(10).snapshot;
  const { cut, checksum, minSlot, takes } = { cut: 0, checksum: handle.checksum, minSlot: 1, takes: true, ...given };
  const [events, size] = [[] as string[], bytes.length - cut];
  const fetch = new SnapshotFetch(
    {
      machine: STORE,
      partBytes: size,
      nowMs: () => 0,
      send: () => {},
      needs: () => true,
      write: async (_handle, chunks) => {
        if (!takes) return;
        await Readable.from(chunks).toArray();
        events.push("stored");
      },
      install: async () => void events.push("installed"),
      failed: () => void events.push("failed"),
    },
    SERVER,
    slot(minSlot),
  );
  fetch.take(SERVER, {
    type: "snapshotChunk",
    handle: { ...handle, checksum },
    size,
    offset: 0,
    bytes: bytes.subarray(0, size),
  });
  await turn();
  expect(events).toEqual(expected);
});
