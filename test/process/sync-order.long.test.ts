import { join, relative } from "node:path";
import { describe, expect, it } from "vitest";
import { DiskThread } from "../../src/engine/storage/disk/disk-thread.ts";
import { withCluster } from "../harness/process/cluster.ts";
import { call, put } from "../harness/process/http.ts";
import { reliances } from "./durability-check.ts";
import { replay, violations } from "./replay.ts";
import { sentToPeers } from "./sent-stream.ts";
import { straceWrapper, type SystemCall, whyNoStrace } from "./strace.ts";
import { dirtiedBy, isBatchWrite, isSync, TracedDisk } from "./traced-disk.ts";
import { type Traced, TracedRun } from "./traced-run.ts";

// The simulator replaces the real disk. These tests check the real one, from the system calls of real processes.

const SMALL = { segmentBytes: 16 * 1024, snapshotBytes: 16 * 1024, retainedBytes: 1024, chosenBytes: 1024 };

/** A run that knows its acknowledged writes. */
class WritingRun extends TracedRun {
  /** The acknowledged writes by revision. The values are unique, so the traces show where they went. */
  readonly values = new Map<number, string>();

  /** Writes concurrently through every running member. */
  async write(part: string): Promise<void> {
    await Promise.all(
      this.cluster.reachable().flatMap(({ name, url }) =>
        [1, 2, 3].map(async (client) => {
          for (let number = 0; number < 8; number++) {
            const value = `<${part} ${name} ${client} ${number}>`;
            const { status, revision, body } = await put(url, `k${number}`, value.padEnd(number * 300));
            expect(status, body).toBe(200);
            this.values.set(revision ?? 0, value);
          }
        }),
      ),
    );
  }

  /** Expects that each of these kinds of reliance occurred, and that all of any kind held. */
  expectDurable(kinds: readonly string[]): void {
    const { directory } = this.cluster;
    const all = reliances(directory, this.processes, this.values);
    expect(all.filter(({ holds }) => !holds)).toEqual([]);
    expect(new Set(all.map(({ kind }) => kind))).toEqual(new Set(kinds));
    const answered = all.filter(({ kind }) => kind === "answer").map(({ what }) => what);
    expect(new Set(answered)).toEqual(new Set(this.values.values()));

    // Check the checker. If no sync returns in time, each kind must fail, and so must every acknowledgement.
    const unsynced = reliances(directory, this.#without(isSync), this.values);
    expect(new Set(unsynced.filter(({ holds }) => !holds).map(({ kind }) => kind))).toEqual(new Set(kinds));
    expect(unsynced.filter(({ kind, holds }) => holds && !/rename|deleted segment|exit/.test(kind))).toEqual([]);
    // It must also notice if the syncs of any one kind of file or directory are missing, unless nothing changed there.
    const disk = new TracedDisk(directory, this.calls);
    const changed = new Set(this.calls.filter((one) => disk.isChange(one)).flatMap(dirtiedBy));
    const kindOf = ({ target }: SystemCall): string => relative(directory, target).replaceAll(/\d+/g, "N");
    const syncs = this.calls.filter((one) => isSync(one) && changed.has(one.target));
    for (const kind of new Set(syncs.map(kindOf))) {
      const traces = this.#without((one) => isSync(one) && kindOf(one) === kind);
      const holds = reliances(directory, traces, new Map()).every((reliance) => reliance.holds);
      expect(holds, `without the syncs of ./${kind}`).toBe(false);
    }
  }

  /** Expects that `Checker` accepts the run. If no sync returns in time, it must reject each message of these types. */
  expectSafe(types: readonly string[]): void {
    const { directory } = this.cluster;
    expect(violations(replay(directory, this.processes))).toEqual([]);
    const unsynced = replay(directory, this.#without(isSync)).filter(({ sent }) => types.includes(sent?.type ?? ""));
    expect(new Set(unsynced.map(({ sent }) => sent?.type))).toEqual(new Set(types));
    expect(unsynced.filter(({ violation }) => violation === null)).toEqual([]);
  }

  #without(isOmitted: (call: SystemCall) => boolean): Traced[] {
    return this.processes.map(({ calls, member }) => ({ member, calls: calls.filter((one) => !isOmitted(one)) }));
  }
}

function traced(nodes: number, body: (run: WritingRun) => Promise<void>): Promise<void> {
  return withCluster({ ...SMALL, nodes, disk: "real", wrapper: straceWrapper(2 * DiskThread.MAX_BYTES) }, (cluster) =>
    body(new WritingRun(cluster)),
  );
}

const ON_DISK = ["answer", "batch", "rename", "deleted segment", "deleted snapshot", "exit"];
const unavailable = whyNoStrace();

describe.skipIf(unavailable !== null)(
  `everything is synced before anything relies on it${unavailable === null ? "" : ` (skipped: ${unavailable})`}`,
  () => {
    it("while three members bootstrap a cluster, write, restart, and take and receive snapshots", () =>
      traced(3, async (run) => {
        const { cluster } = run;
        await run.write("all run");
        // Without one follower each acknowledgement needs the sync of the leader and that of the other follower.
        const { name: leader } = await cluster.leader();
        const follower = cluster.names.find((name) => name !== leader) as string;
        await run.stop(follower);
        for (const part of ["one is down", "it is far behind"]) await run.write(part);
        await cluster.start(follower);
        await cluster.untilServing(follower);
        await run.write("it is back");
        for (const name of cluster.names) await run.stop(name);
        const sent = run.processes.flatMap(({ calls }) => sentToPeers(calls));
        expect(sent.map(({ what }) => what.type)).toContain("snapshotChunk");
        run.expectDurable([...ON_DISK, "heartbeatReply"]);
        run.expectSafe(["prepare", "promise", "accept", "accepted"]);
      }));

    it("while one member writes a batch too large for its disk thread, and is saved, restored and recovered", () =>
      traced(1, async (run) => {
        const { cluster } = run;
        const { name, url } = await cluster.leader();
        await run.write("small");
        const value = "<large>".padEnd(DiskThread.MAX_BYTES / 2);
        const body = JSON.stringify({ then: ["a", "b"].map((key) => ({ put: key, value })) });
        const large = await call(`${url}/v1/transactions`, { method: "POST", body });
        expect(large.status, large.body).toBe(200);
        run.values.set(large.revision ?? 0, "<large>");
        const backup = join(cluster.directory, "backups/new/one.backup");
        await run.synod("backup", "save", backup, "--endpoint", url);
        await run.stop(name);
        const restored = ["--name", "a", "--data", join(cluster.directory, "restored/a"), "--address", "127.0.0.1:1"];
        await run.synod("backup", "restore", backup, ...restored);
        // The second recovery opens the directory, and so moves the files of the first one into place.
        for (let times = 0; times < 2; times++) await run.synod("recover", "--data", cluster.dataDir(name), "--yes");
        expect(run.calls.some((one) => isBatchWrite(one) && one.bytes.length > DiskThread.MAX_BYTES)).toBe(true);
        run.expectDurable([...ON_DISK, "swap"]);
      }));
  },
);
