import { slot } from "../../../src/paxos/ids.ts";
import { describe, expect, it } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { bootstrapCluster } from "../../../src/client/bootstrap/bootstrap-cluster.ts";
import type { RecordFiles } from "../../../src/client/bootstrap/record-file.ts";
import type { BootstrapRecord } from "../../../src/storage/interface.ts";

class Crash extends Error {}

/** Records the steps of a run and simulates a crash at one of them, before or after it takes effect. */
class Steps {
  readonly #crashAt: number;
  readonly #before: boolean;
  taken: string[] = [];

  constructor(crashAt = -1, before = true) {
    this.#crashAt = crashAt;
    this.#before = before;
  }

  async run<T>(name: string, act: () => T | Promise<T>): Promise<T> {
    const index = this.taken.push(name) - 1;
    if (index >= this.#crashAt && this.#crashAt >= 0 && this.#before) throw new Crash(name);
    const result = await act();
    if (index >= this.#crashAt && this.#crashAt >= 0) throw new Crash(name);
    return result;
  }
}

interface FakeFile {
  written: Uint8Array;
  synced: Uint8Array;
}

/** A disk that loses unsynced contents and unsynced file names when the power fails. */
class FakeDisk {
  #names = new Map<string, FakeFile>();
  #syncedNames = new Map<string, FakeFile>();

  files(steps: Steps): RecordFiles {
    return {
      makeFolder: () => steps.run("makeFolder", () => {}),
      readFile: async (path) => this.#names.get(path)?.written ?? null,
      remove: (path) => steps.run("remove", () => void this.#names.delete(path)),
      rename: (from, to) =>
        steps.run("rename", () => {
          const file = this.#names.get(from);
          if (file === undefined) throw new Error(`no ${from}`);
          this.#names.delete(from);
          this.#names.set(to, file);
        }),
      syncFolder: () => steps.run("syncFolder", () => void (this.#syncedNames = new Map(this.#names))),
      open: (path) =>
        steps.run("open", () => {
          if (this.#names.has(path)) throw new Error(`${path} is there`);
          const file: FakeFile = { written: new Uint8Array(0), synced: new Uint8Array(0) };
          this.#names.set(path, file);
          return {
            write: (bytes) => steps.run("write", () => void (file.written = bytes.slice())),
            datasync: () => steps.run("datasync", () => void (file.synced = file.written)),
            read: async () => file.written,
            size: async () => file.written.length,
            close: async () => {},
          };
        }),
    };
  }

  losePower(): void {
    this.#names = new Map(this.#syncedNames);
    for (const file of this.#names.values()) file.written = file.synced;
  }

  put(path: string, text: string): void {
    const bytes = new TextEncoder().encode(text);
    const file = { written: bytes, synced: bytes };
    this.#names.set(path, file);
    this.#syncedNames.set(path, file);
  }
}

interface FakeMember {
  name: string;
  id: string;
  bootstrap: BootstrapRecord | null;
  down?: boolean;
  newestStateVersion: number;
  /** Ids of the peers that it cannot connect to. */
  unreachable?: readonly string[];
}

const digits = (digit: string): string => digit.repeat(32);

function members(count: number): FakeMember[] {
  return Array.from({ length: count }, (_, index) => ({
    name: `n${index + 1}`,
    id: digits(String(index + 1)),
    bootstrap: null,
    newestStateVersion: 1,
  }));
}

function meetPeers({ unreachable = [] }: FakeMember, init: RequestInit): Response {
  const { peers } = JSON.parse(String(init.body)) as { peers: { id: string; address: string }[] };
  const missed = peers.filter(({ id }) => unreachable.includes(id));
  return Response.json({ unreachable: missed.map((peer) => ({ ...peer, problem: "ECONNREFUSED" })) });
}

function fakeFetch(all: readonly FakeMember[], steps: Steps) {
  return async (url: string, init: RequestInit): Promise<Response> => {
    const asked = all[Number(new URL(url).port) - 7001];
    if (url.endsWith("/v1/peers") && asked !== undefined) return meetPeers(asked, init);
    return steps.run(`${init.method}`, async () => {
      const member = all[Number(new URL(url).port) - 7001];
      if (member === undefined || member.down === true) throw new TypeError("fetch failed");
      if (init.method === "POST") {
        const { memberId, bootstrap } = JSON.parse(String(init.body)) as {
          memberId: string;
          bootstrap: BootstrapRecord;
        };
        if (memberId !== member.id) return error("SYNOD_ERR_WRONG_MEMBER_ID");
        if (member.bootstrap !== null && member.bootstrap.cluster !== bootstrap.cluster)
          return error("SYNOD_ERR_ALREADY_BOOTSTRAPPED");
        member.bootstrap = bootstrap;
      }
      return Response.json({
        name: member.name,
        id: member.id,
        cluster: member.bootstrap?.cluster ?? null,
        newestStateVersion: member.newestStateVersion,
      });
    });
  };
}

function error(code: "SYNOD_ERR_WRONG_MEMBER_ID" | "SYNOD_ERR_ALREADY_BOOTSTRAPPED" | "SYNOD_ERR_STOPPING"): Response {
  const thrown = new SynodError(code);
  return Response.json(thrown.toBody(), { status: thrown.kind.status });
}

let drawn = 0;

interface Run {
  all: FakeMember[];
  disk?: FakeDisk;
  steps?: Steps;
  urls?: string[];
  onPause?: (nowMs: number) => void;
}

/** Runs the bootstrap command once. Time passes only during its pauses. */
function runBootstrap({
  all,
  disk = new FakeDisk(),
  steps = new Steps(),
  urls,
  onPause,
}: Run): Promise<BootstrapRecord> {
  let nowMs = 0;
  return bootstrapCluster({
    record: "/data/bootstrap.json",
    urls: urls ?? all.map((_, index) => `http://127.0.0.1:${7001 + index}`),
    fetch: fakeFetch(all, steps),
    files: disk.files(steps),
    drawClusterId: () => (++drawn).toString(16).padStart(32, "0"),
    now: () => nowMs,
    pause: async (ms) => {
      nowMs += ms;
      onPause?.(nowMs);
    },
    timeoutMs: 10_000,
  });
}

describe("the bootstrap command", () => {
  it("gives every member the same record with all member ids", async () => {
    const all = members(3);
    const record = await runBootstrap({ all });
    expect(record.configuration.voters).toEqual(
      all.map(({ name, id }, index) => ({ id, name, address: `127.0.0.1:${7001 + index}` })),
    );
    for (const member of all) expect(member.bootstrap).toEqual(record);
  });

  it("makes the record durable before it sends it", async () => {
    const steps = new Steps();
    await runBootstrap({ all: members(2), steps });
    const order = steps.taken.filter((step) => step !== "GET");
    expect(order).toEqual(["makeFolder", "open", "write", "datasync", "rename", "syncFolder", "POST", "POST"]);
  });

  it("never creates two clusters, wherever it crashes and whether or not unsynced bytes survive", async () => {
    const rehearsal = new Steps();
    await runBootstrap({ all: members(3), steps: rehearsal });
    expect(rehearsal.taken.length).toBeGreaterThan(12);
    for (let step = 0; step < rehearsal.taken.length; step += 1) {
      for (const before of [true, false]) {
        for (const powerLoss of [true, false]) {
          const all = members(3);
          const disk = new FakeDisk();
          await runBootstrap({ all, disk, steps: new Steps(step, before) }).catch(() => {});
          if (powerLoss) disk.losePower();
          const record = await runBootstrap({ all, disk });
          for (const member of all) expect(member.bootstrap).toEqual(record);
        }
      }
    }
  });

  it("keeps the same cluster if the power fails after two interrupted runs", async () => {
    const all = members(2);
    const disk = new FakeDisk();
    const rehearsal = new Steps();
    await runBootstrap({ all: members(2), steps: rehearsal });
    await runBootstrap({ all, disk, steps: new Steps(rehearsal.taken.indexOf("rename"), false) }).catch(() => {});
    const second = new Steps();
    await runBootstrap({ all, disk, steps: second });
    expect(second.taken.indexOf("syncFolder")).toBeLessThan(second.taken.indexOf("POST"));
    disk.losePower();
    const record = await runBootstrap({ all, disk });
    for (const member of all) expect(member.bootstrap).toEqual(record);
  });

  it("waits for a member that starts late", async () => {
    const all = members(3);
    const late = all[2] as FakeMember;
    late.down = true;
    await runBootstrap({
      all,
      onPause: (nowMs) => {
        if (nowMs >= 5_000) late.down = false;
      },
    });
    expect(late.bootstrap).not.toBeNull();
  });

  it("times out if a member never answers, and bootstraps nothing", async () => {
    const all = members(3);
    (all[1] as FakeMember).down = true;
    const disk = new FakeDisk();
    await expect(runBootstrap({ all, disk })).rejects.toMatchObject({ code: "SYNOD_ERR_UNREACHABLE" });
    expect(all.every((member) => member.bootstrap === null)).toBe(true);
    expect(await disk.files(new Steps()).readFile("/data/bootstrap.json")).toBeNull();
  });

  it("refuses a member that is already bootstrapped, even while others do not answer", async () => {
    const all = members(3);
    (all[0] as FakeMember).down = true;
    (all[2] as FakeMember).bootstrap = {
      cluster: digits("f"),
      configuration: { voters: [], learners: [], removed: [] },
      configurationSlot: slot(0),
    };
    await expect(runBootstrap({ all })).rejects.toMatchObject({ code: "SYNOD_ERR_ALREADY_BOOTSTRAPPED" });
    expect(all[1]?.bootstrap).toBeNull();
  });

  it("refuses an address at which another member cannot reach it, before it bootstraps anything", async () => {
    const all = members(3);
    const disk = new FakeDisk();
    Object.assign(all[1] as FakeMember, { unreachable: [digits("3")] });
    await expect(runBootstrap({ all, disk })).rejects.toMatchObject({
      code: "SYNOD_ERR_BAD_REQUEST",
      message: expect.stringContaining("n2 cannot reach n3 at 127.0.0.1:7003. Nothing was changed.") as string,
    });
    expect(all.every((member) => member.bootstrap === null)).toBe(true);
    expect(await disk.files(new Steps()).readFile("/data/bootstrap.json")).toBeNull();
    Object.assign(all[1] as FakeMember, { unreachable: [] });
    await runBootstrap({ all, disk });
  });

  it("refuses a recorded member that has lost its data folder", async () => {
    const all = members(3);
    const disk = new FakeDisk();
    await runBootstrap({ all, disk });
    Object.assign(all[2] as FakeMember, { id: digits("e"), bootstrap: null });
    await expect(runBootstrap({ all, disk })).rejects.toMatchObject({ code: "SYNOD_ERR_WRONG_MEMBER_ID" });
    expect(all[2]?.bootstrap).toBeNull();
  });

  it("requires the URLs of all recorded members", async () => {
    const all = members(3);
    const disk = new FakeDisk();
    await runBootstrap({ all, disk });
    const urls = ["http://127.0.0.1:7001", "http://127.0.0.1:7002"];
    await expect(runBootstrap({ all, disk, urls })).rejects.toThrow(/also names n3/);
  });

  it("refuses duplicate members, no URL, too many URLs, and invalid URLs", async () => {
    const all = members(2);
    for (const urls of [
      ["http://127.0.0.1:7001", "http://localhost:7001"],
      [],
      Array.from({ length: 10 }, () => "http://h:7001"),
      ["n1:7001"],
    ]) {
      await expect(runBootstrap({ all, urls })).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
    }
  });

  it("never overwrites a record that it cannot read", async () => {
    const disk = new FakeDisk();
    disk.put("/data/bootstrap.json", "{ half");
    await expect(runBootstrap({ all: members(1), disk })).rejects.toMatchObject({ code: "SYNOD_ERR_CORRUPT" });
  });
});
