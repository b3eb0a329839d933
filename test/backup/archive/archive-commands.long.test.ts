import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { readDirectory } from "../../../src/engine/member/disk/read-directory.ts";
import { NodeFileSystem } from "../../../src/engine/storage/disk/file-system.ts";
import { openIdle } from "../../../src/backup/restore/single-member-cluster.ts";
import { encodeCommand } from "../../../src/store/commands.ts";
import { keyFromText } from "../../../src/store/key.ts";
import { STORE } from "../../../src/store/store-state.ts";
import { get, put } from "../../harness/process/http.ts";
import { SeparateMembers, SYNOD, synod } from "../../harness/process/separate-members.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { Program, Scratch } from "../../harness/program.ts";
import { findTool } from "../../../tools/install/path.ts";
import { contents, Machine, TIME_BALLOT, transaction } from "../../store/helpers.ts";
import { ArchivedCluster, HOUR_MS } from "./archived-cluster.ts";

const STRACE = findTool("strace");
const scratch = new Scratch();
afterEach(() => scratch.clean());

const restore = (archive: string, data: string, ...flags: string[]): string[] =>
  ["backup", "restore", archive, `--data=${data}`, "--name=a", "--address=a:1"].concat(flags);

async function stateIn(directory: string) {
  const fileSystem = new NodeFileSystem();
  await (await openIdle({ fileSystem, directory }, "a")).close();
  return readDirectory(fileSystem, directory, STORE);
}

it("lists ranges and gaps, checks a time, and fails for a lost file", async () => {
  const a = new ArchivedCluster();
  const [, lost] = await a.archive("Bss-Bs");
  const run = (command: string, ...flags: string[]) => synod(["backup", command, a.store.locate(""), ...flags]);
  const listed = /\n1 to 5 .*\nnone .* gap.*\n7 to 9 .*\n\nA restore chooses revision 9 /;
  expect(await run("list")).toEqual({ code: 0, output: expect.stringMatching(listed) });
  expect((await run("check", "--time=2026-01-01T03:30:00+01:00")).output).toMatch(/^Chose revision 3 .*is complete/s);
  for (const time of ["2026-01-01T03:30:00", "2026-02-30T00:00:00Z", "5"])
    expect((await run("check", `--time=${time}`)).output).toContain("Give a time with its zone");
  await a.store.remove(lost?.name ?? "");
  expect(await run("list")).toEqual({ code: 1, output: expect.stringContaining("lacks the files for slots 1 to 2") });
});

it("gives an early point its leases for one more TTL, and revisions above those of a clock that was ahead", async () => {
  const a = new ArchivedCluster();
  await a.backup();
  for (const id of [1n, 2n]) {
    a.apply(encodeCommand({ type: "grantLease", id, ttlMs: 5_000, nonce: 1, retry: { kind: "none" } }));
    a.apply(transaction({ then: [{ put: `k${id}`, value: keyFromText("held"), lease: id }] }));
  }
  await a.apply(encodeCommand({ type: "advanceTime", timeMs: 9_000, ballot: TIME_BALLOT })).segment();
  a.nowMs = Date.now() + 10_000 * HOUR_MS;
  const b = await a.successor("b", 5);
  await b.archive("Bs");
  const data = scratch.directory();
  expect(await synod(restore(a.store.locate(""), data, "--revision=4"))).toMatchObject({ code: 0 });
  const { state, bootstrap } = await stateIn(data);
  expect(state.revision).toBeGreaterThan(b.state.revision);
  expect(bootstrap.origin.ancestors).toEqual([{ cluster: a.cluster, slot: 5, revision: 4 }]);
  const machine = Object.assign(new Machine(), { state });
  expect(machine.renew(2n)).toMatchObject({ code: "SYNOD_ERR_LEASE_INHERITED" });
  machine.advanceTo(14_000);
  expect([machine.text("k1"), machine.text("k2")]).toEqual([null, "held"]);
  machine.advanceTo(14_001);
  expect(machine.text("k2")).toBeNull();
});

it("bootstraps a cluster from an empty archive only if it may, and the same flag restores a full one", () =>
  SeparateMembers.use(async (members) => {
    const a = new ArchivedCluster();
    const ports = await freePorts(1);
    const command = restore(a.store.locate(""), join(members.directory, "a")).toSpliced(
      -1,
      1,
      `--address=127.0.0.1:${ports[0]}`,
    );
    for (const flags of [[], ["--allow-empty", "--revision=1"]])
      expect((await synod([...command, ...flags])).output).toMatch(/^SYNOD_ERR_NO_RESTORE_POINT.*is empty/);
    expect(await synod([...command, "--allow-empty"])).toMatchObject({ code: 0 });
    const [url = ""] = await members.start(["a"], { ports });
    await put(url, "first", "1");
    expect(await get(url, "first")).toMatchObject({ body: "1", revision: 2 });
    await a.archive("Bs");
    expect((await synod(restore(a.store.locate(""), scratch.directory(), "--allow-empty"))).output).toMatch(
      "from 1 key",
    );
  }));

describe.skipIf(STRACE === null)("SIGKILL at every step (skipped if strace is not installed)", () => {
  /** Returns false if the command ended before that call. strace counts per thread, so all file calls get one. */
  async function killAt(calls: string, step: number, command: readonly string[]): Promise<boolean> {
    const flags = ["-f", "-o/dev/null", `--trace=${calls}`, `--inject=${calls}:signal=KILL:when=${step}`];
    const program = new Program([STRACE ?? "", ...flags, ...command], { UV_THREADPOOL_SIZE: "1" });
    expect([0, "SIGKILL"], program.output).toContain(await program.ended);
    return (await program.ended) !== 0;
  }

  it.each(["/^rename", "fsync"])(
    "lets a restore be repeated after each call of %s",
    { timeout: 600_000 },
    async (calls) => {
      const a = new ArchivedCluster();
      await a.archive("BssBss");
      const expected = contents((await a.read({ revision: 8 })).state);
      const outcomes = new Set<string | undefined>();
      for (let step = 1; ; step++) {
        const data = scratch.directory();
        const command = restore(a.store.locate(""), data, "--revision=8");
        if (!(await killAt(calls, step, [...SYNOD, ...command]))) break;
        outcomes.add(/Created|SYNOD_\w+/.exec((await synod(command)).output)?.[0]);
        expect(contents((await stateIn(data)).state)).toEqual(expected);
      }
      expect([...outcomes]).toEqual(["Created", "SYNOD_ERR_ALREADY_BOOTSTRAPPED"]);
    },
  );
});
