import { describe, expect, it } from "vitest";
import type { SynodError } from "../../../../src/base/errors/synod-error.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import type { Problem } from "../../../../src/engine/member/status.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { CASES, CORRUPTIONS, FILES, KINDS } from "../../storage/corruptions.ts";
import { EMPTY_LOG_REPORT } from "../forks/report.ts";
import { LEADER } from "../lone-member.ts";
import { EVERYTHING, remembered, SNAPSHOT_REQUEST, storedMember } from "./stored-member.ts";

type Stored = Pick<Awaited<ReturnType<typeof storedMember>>, "lone" | "pass">;

describe("the scrubber", () => {
  it.each(CASES)("finds that the %s is %s, and the repair forgets nothing", async (file, kind) => {
    const { disk, lone, pass } = await storedMember();
    await CORRUPTIONS[kind](disk, FILES[file](disk));
    await pass(15);
    expect([lone.directoryEvents, lone.fences, lone.warnings]).toEqual([["corrupt", "repaired", "scrubbed"], [], []]);
    expect(await remembered(disk)).toEqual(EVERYTHING);
  });

  it("rests between its scrubs, and writes nothing on an idle member", async () => {
    const { disk, lone, pass } = await storedMember();
    disk.trace.length = 0;
    await pass(30);
    expect(lone.directoryEvents).toEqual(["scrubbed", "scrubbed", "scrubbed"]);
    expect(disk.count(({ kind }) => kind === "write")).toBe(0);
  });
});

describe("a peer's request", () => {
  // A deleted snapshot stays readable while it is open.
  it.each(KINDS.filter((kind) => kind !== "deleted"))(
    "for a %s snapshot gets a new one of the same slot",
    async (kind) => {
      const { disk, lone, pass } = await storedMember(2);
      if (kind === "flipped") disk.corrupt(FILES.snapshot(disk), Uint8Array.of(0xa5), 1_500);
      else await CORRUPTIONS[kind](disk, FILES.snapshot(disk));
      await lone.receive(SNAPSHOT_REQUEST);
      await pass(1);
      await lone.receive(SNAPSHOT_REQUEST);
      expect([lone.directoryEvents, lone.fences]).toEqual([["corrupt", "repaired"], []]);
      expect(lone.sent.filter(({ type }) => type === "snapshotChunk")).toMatchObject([{ handle: { slot: 2 } }]);
      expect(await remembered(disk)).toEqual(EVERYTHING);
    },
  );

  it.each(KINDS)("for entries in a %s segment leads to a repair", async (kind) => {
    const { disk, lone, pass } = await storedMember();
    const catchUp = (from: number) =>
      lone.receive({ type: "paxos", message: { type: "catchUp", fromSlot: slot(from), gap: true } });
    await CORRUPTIONS[kind](disk, FILES["oldest segment"](disk));
    await catchUp(3);
    await pass(1);
    await catchUp(3);
    expect([lone.directoryEvents, lone.fences]).toEqual([["corrupt", "repaired"], []]);
    expect(lone.sent.at(-1)).toMatchObject({ message: { type: "needsSnapshot" } });
  });
});

describe("a repair", () => {
  async function foundCorruption(file: keyof typeof FILES, kind: keyof typeof CORRUPTIONS) {
    const stored = await storedMember();
    await CORRUPTIONS[kind](stored.disk, FILES[file](stored.disk));
    await stored.pass(4);
    expect(stored.lone.directoryEvents).toEqual(["corrupt"]);
    return stored;
  }

  it("that is due keeps the process alive after a failed write", async () => {
    const asks = ({ lone }: Stored, code: string): boolean => {
      lone.member.syncFailed(Object.assign(new Error(code), { code }));
      return lone.asksForRestart;
    };
    expect(asks(await foundCorruption("snapshot", "flipped"), "EIO")).toBe(false);
    expect(asks(await storedMember(), "ENOENT")).toBe(false);
    expect(asks(await storedMember(), "EIO")).toBe(true);
  });

  it("of a file that was only unreadable lets the process restart after a failed write", async () => {
    const { lone } = await foundCorruption("snapshot", "unreadable");
    lone.member.syncFailed(Object.assign(new Error("EIO"), { code: "EIO" }));
    expect(lone.asksForRestart).toBe(true);
  });

  it.each([
    ["newest segment", "deleted", ["SYNOD_ERR_CORRUPT", "intact"]],
    ["snapshot", "flipped", ["SYNOD_ERR_CORRUPT", "intact"]],
    ["reserve", "flipped", ["intact"]],
  ] as const)(
    "of a %s that is %s never leaves a voter that has forgotten, wherever the power fails",
    async (file, kind, expected) => {
      const outcomes = new Set<string>();
      for (let calls = 1, repaired = false; !repaired; calls++) {
        const { disk, lone, pass } = await foundCorruption(file, kind);
        void disk.crashAfter(calls);
        await pass(1);
        repaired = lone.directoryEvents.includes("repaired");
        // The calls of a dead process never return.
        void lone.member.stop();
        const found = await remembered(disk).catch((error: SynodError) => error.code);
        if (typeof found !== "string") expect(found).toEqual(EVERYTHING);
        outcomes.add(typeof found === "string" ? found : "intact");
      }
      expect([...outcomes]).toEqual(expected);
    },
  );

  it("keeps votes that wait for the disk when it begins, and votes that come later", async () => {
    const { disk, lone, accept, pass } = await foundCorruption("oldest segment", "zeroed");
    const sync = disk.hold(({ kind, path }) => kind === "datasync" && path.endsWith(".wal"));
    for (const at of [10, 11]) await accept(at, 7);
    await pass(1);
    await accept(12, 7);
    sync.release();
    await pass(1);
    expect(lone.directoryEvents).toEqual(["corrupt", "repaired"]);
    expect((await remembered(disk)).votes).toEqual(["8@3", "9@3", "10@3", "11@3", "12@3"]);
  });

  it("is completed by a member that stops", async () => {
    const { disk, lone } = await foundCorruption("snapshot", "zeroed");
    await lone.member.stop();
    expect(await remembered(disk)).toEqual(EVERYTHING);
  });

  it("waits for space on a full disk", async () => {
    const { disk, lone, pass } = await foundCorruption("snapshot", "zeroed");
    disk.capacityBytes = disk.usedBytes;
    await pass(60);
    disk.capacityBytes = Infinity;
    await pass(60);
    expect([lone.fences, await remembered(disk)]).toEqual([[], EVERYTHING]);
  });

  /** Lets time pass. The leader is ready, and the third voter sends this many `reports` of `problem`. */
  async function withPeers({ lone, pass }: Stored, seconds: number, problem: Problem | null = null, reports = seconds) {
    const third = memberIdOf(3);
    const report = { type: "health", problem: null, behind: false, hears: true } as const;
    lone.member.linkUp(third, 1);
    await lone.receive(EMPTY_LOG_REPORT, third);
    for (let second = 0; second < seconds; second++) {
      await lone.receive(report, LEADER);
      if (second < reports) await lone.receive({ ...report, problem }, third);
      await pass(1);
    }
  }

  async function failing(corruption: keyof typeof CORRUPTIONS, problem?: Problem | null, reports?: number) {
    const stored = await foundCorruption("snapshot", corruption);
    stored.disk.fail = ({ kind, path }) => kind === "write" && path.includes(".snap");
    await withPeers(stored, 30, problem, reports);
    return stored;
  }

  it.each([
    ["has never reported", null, 0],
    ["has fallen silent", null, 1],
    ["has a stalled disk", "diskStalled", 30],
  ] as const)("goes on in bounded space while the third voter %s", async (_, problem, reports) => {
    const { disk, storage, lone, pass } = await failing("zeroed", problem, reports);
    const { segments } = storage.stats();
    await pass(60);
    expect([lone.warnings.length, lone.fences, storage.stats().segments]).toEqual([8, [], segments]);
    disk.fail = () => false;
    await pass(60);
    expect([lone.directoryEvents[1], await remembered(disk)]).toEqual(["repaired", EVERYTHING]);
  });

  it("fences the member after five failures, if a quorum serves without it", async () => {
    const { lone } = await failing("zeroed");
    expect([lone.warnings.length, lone.fences]).toEqual([
      5,
      [{ kind: "corrupt", reason: expect.stringContaining("2.snap") }],
    ]);
    expect(lone.asksForRestart).toBe(false);
  });

  it("that keeps failing leaves an unreadable directory to the next start", async () => {
    const { lone } = await failing("unreadable");
    expect([lone.fences, lone.asksForRestart]).toMatchObject([[{ kind: "disk" }], true]);
  });

  it("that succeeds makes up for earlier failures", async () => {
    const { disk, lone, pass } = await storedMember();
    for (const failures of [4, 5]) {
      CORRUPTIONS.zeroed(disk, FILES.snapshot(disk));
      disk.fail = ({ kind, path }) => kind === "write" && path.includes(".snap") && lone.warnings.length < failures;
      await withPeers({ lone, pass }, 40);
    }
    expect([lone.warnings.length, lone.fences, await remembered(disk)]).toEqual([5, [], EVERYTHING]);
  });

  it("ends when the log fails, so that the member can stop", async () => {
    const { disk, lone, pass } = await foundCorruption("oldest segment", "zeroed");
    disk.fail = ({ kind, path }) => kind === "datasync" && path.endsWith(".wal");
    await pass(1);
    expect(lone.warnings).toHaveLength(1);
    await lone.member.stop();
  });

  it("deletes a corrupt segment even if a peer still needs it", async () => {
    const { storage, lone, pass } = await foundCorruption("oldest segment", "zeroed");
    storage.keepLog(slot(2));
    await pass(11);
    expect(lone.directoryEvents).toEqual(["corrupt", "repaired", "scrubbed"]);
  });

  it("becomes rare on a disk that corrupts every snapshot", async () => {
    const { disk, lone, pass } = await storedMember();
    for (let second = 0; second < 300; second++) {
      CORRUPTIONS.zeroed(disk, FILES.snapshot(disk));
      await lone.receive(SNAPSHOT_REQUEST);
      await pass(1);
    }
    expect(lone.directoryEvents.filter((event) => event === "repaired")).toHaveLength(10);
  });
});
