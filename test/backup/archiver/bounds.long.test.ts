import { connect } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { DEFAULT_SEGMENT_BYTES, DEFAULT_SNAPSHOT_BYTES } from "../../../src/base/defaults.ts";
import { parseFileName, type ArchiveFile } from "../../../src/backup/archive/archive-file.ts";
import { peakMib } from "../../harness/program.ts";
import { MINIO } from "../files/s3-server.ts";
import { type Archiving, end, withArchiving } from "./archiving.ts";

const MIB = 1024 * 1024;
const REAL_SIZES = { memoryMib: 512, segmentBytes: DEFAULT_SEGMENT_BYTES, snapshotBytes: DEFAULT_SNAPSHOT_BYTES };

/** Writes during `work`. Returns the longest time for which an acknowledged write was in no file of the archive. */
async function longestWaitMs(
  site: Archiving,
  bytes: number,
  work: () => Promise<void>,
  files = () => site.files(),
): Promise<number> {
  let waiting: { revision: number; atMs: number }[] = [];
  let longestMs = 0;
  const timer = setInterval(() => {
    longestMs = Math.max(longestMs, performance.now() - (waiting[0]?.atMs ?? Infinity));
    const archived = Math.max(...files().map(({ revision }) => revision));
    waiting = waiting.filter(({ revision }) => revision > archived);
  }, 50);
  const done = new AbortController();
  const write = async (): Promise<void> => {
    while (!done.signal.aborted) {
      const revision = await site.write(bytes);
      waiting.push({ revision, atMs: performance.now() });
    }
    await expect.poll(() => waiting.length).toBe(0);
  };
  await Promise.all([write(), work().finally(() => done.abort())]).finally(() => clearInterval(timer));
  return Math.round(longestMs);
}

async function untilMoreSegments(site: Archiving): Promise<void> {
  const before = site.files("segment").length;
  await expect.poll(() => site.files("segment").length).toBeGreaterThan(before + 2);
}

function peaksMib({ cluster }: Archiving): number[] {
  return cluster.list().map(({ pid }) => Math.round(peakMib(pid)));
}

it.for(["kill", "pause"] as const)(
  "stays within five seconds through a %s of the leader that it reads from",
  (fault, { annotate }) =>
    withArchiving({ nodes: 3 }, async (site) => {
      const { name, url } = await site.cluster.leader();
      site.start([], {}, [...new Set([url, ...site.cluster.urls])]);
      await site.roundTrip();
      const waitMs = await longestWaitMs(site, 1_000, async () => {
        await untilMoreSegments(site);
        await site.cluster[fault](name);
        await untilMoreSegments(site);
      });
      await annotate(`${waitMs} ms`);
      expect(waitMs).toBeLessThan(5_000);
      await site.roundTrip();
      expect(site.files("backup")).toHaveLength(1);
    }),
);

it.skipIf(!MINIO)("stays within five seconds in a bucket, through merges, a full backup and a kill", ({ annotate }) =>
  withArchiving({ nodes: 3, ...REAL_SIZES }, async (site) => {
    const { answered } = await site.useBucket();
    const files = (wanted: string): ArchiveFile[] =>
      answered.flatMap(({ method, path, status }) => (method === wanted && status < 300 && parseFileName(path)) || []);
    const { name, url } = await site.cluster.leader();
    for (let key = 0; key < 20; key++) await site.write(MIB, `large/${key}`);
    const archiver = site.start(["--retention", "30s"], {}, [...new Set([url, ...site.cluster.urls])]);
    await site.roundTrip();
    const work = async (): Promise<void> => {
      await expect.poll(() => files("DELETE").length).toBeGreaterThan(0);
      expect(archiver.output).not.toContain("expired");
      await site.cluster.kill(name);
      archiver.output = "";
      await archiver.says(/the last one is old[^]*Saved/);
    };
    const waitMs = await longestWaitMs(site, 1_000, work, () => files("PUT"));
    await annotate(`${waitMs} ms; archiver ${peakMib(archiver.child.pid ?? null)} MiB`);
    expect(waitMs).toBeLessThan(5_000);
    await site.roundTrip();
  }),
);

it("stays within five seconds during a large full backup, and the members within 512 MiB", ({ annotate }) =>
  withArchiving({ nodes: 3, ...REAL_SIZES }, async (site) => {
    const first = site.start();
    await site.roundTrip();
    // A member with 512 MiB has a quota of 144 MiB.
    for (let key = 0; key < 130; key++) await site.write(MIB, `large/${key}`);
    await end(first);
    const archiver = site.start(["--retention", "10s"]);
    await archiver.says(/Archiving/);
    const waitMs = await longestWaitMs(site, 20_000, () => archiver.says(/Saved/));
    await annotate(
      `${waitMs} ms; members ${peaksMib(site).join()} MiB; archiver ${peakMib(archiver.child.pid ?? null)} MiB`,
    );
    expect(waitMs).toBeLessThan(5_000);
    expect(Math.max(...peaksMib(site))).toBeLessThan(512);
    expect(first.output + archiver.output).not.toContain("gap");
  }));

it("keeps a member within 512 MiB, and archives, beside 300 readers that never read", ({ annotate }) =>
  withArchiving(REAL_SIZES, async (site) => {
    site.start();
    await site.roundTrip();
    const { slot, revision, checksum } = site.files()[0] ?? {};
    for (let write = 0; write < 8; write++) await site.write(MIB);
    const { port, hostname, host } = new URL(site.cluster.urls.join());
    for (let reader = 0; reader < 300; reader++) {
      // Callers from one address are one client, and have one share of the memory.
      const socket = connect({ port: Number(port), host: hostname, localAddress: "127.0.0.2" }).on("error", () => {});
      onTestFinished(() => void socket.destroy());
      socket.write(
        `GET /v1/log?slot=${slot}&revision=${revision}&checksum=${checksum} HTTP/1.1\r\nhost: ${host}\r\n\r\n`.repeat(
          3,
        ),
      );
      await new Promise((resolve) => socket.once("readable", resolve).once("close", resolve));
    }
    for (let write = 0; write < 8; write++) await site.write(MIB);
    await site.roundTrip();
    await annotate(`${peaksMib(site).join()} MiB`);
    expect(Math.max(...peaksMib(site))).toBeLessThan(512);
  }));
