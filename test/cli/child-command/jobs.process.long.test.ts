// The rules in src/cli/child-command/README.md, with the programs that real scripts call. `su` needs root.
import { execFileSync } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { snapshotPauseMs } from "../../../src/cli/child-command/job.ts";
import { readProc, statOf } from "../../../src/cli/child-command/process-stat.ts";
import { signalProcess } from "../../../src/cli/child-command/signals.ts";
import { SynodClient } from "../../../src/index.ts";
import { type Cluster, startCluster } from "../../../src/local/testing/index.ts";
import { MAIN } from "../../harness/paths.ts";
import { isAlive, Program, Scratch } from "../../harness/program.ts";
import { tcpProxy } from "../../support/tcp-proxy.ts";
import { reuseSession } from "./reuse-session.ts";
import { JobRun, type JobSetup, SESSIONS } from "./start-job.ts";

const scratch = new Scratch();
let cluster: Cluster;
let client: SynodClient;

beforeAll(async () => {
  cluster = await startCluster({ members: 1 });
  client = new SynodClient({ endpoints: cluster.endpoints });
});
afterAll(async () => {
  await client.close();
  await cluster.close();
  await scratch.clean();
});

/** Starts a job under a new name. The job can wait for the test with `read < go`. `cutOff` loses the cluster's answers. */
async function start(command: string, script: string, setup: Partial<JobSetup> = {}) {
  const name = randomUUID();
  let isCutOff = false;
  const { url } = await tcpProxy(Number(cluster.endpoints[0]?.split(":").at(-1)), () => isCutOff);
  const args = `${command} ${name}${command.startsWith("register") ? " here" : ""}`;
  const run = new JobRun({ args, script, endpoint: url, ...setup });
  execFileSync("mkfifo", [join(run.directory, "go")]);
  return Object.assign(run, {
    name,
    cutOff: (isCut = true) => void (isCutOff = isCut),
    go: () => writeFile(join(run.directory, "go"), "\n"),
    signal: async (signal: NodeJS.Signals) => void process.kill(await run.number("synod"), signal),
  });
}

type Run = Awaited<ReturnType<typeof start>>;

/** Runs all cases at once, and expects `check` to return true for each. A failure names the cases. */
async function forAll<T>(cases: Record<string, T>, check: (each: T) => Promise<boolean>): Promise<void> {
  const results = await Promise.all(
    Object.entries(cases).map(async ([name, each]) => ((await check(each)) ? [] : name)),
  );
  expect(results.flat()).toEqual([]);
}

const hasRecordedSuccess = async ({ name }: Run): Promise<boolean> =>
  (await client.get(`${name}.last-tick~synod`))?.value.includes("success") === true;

const SU = `su nobody -s /bin/sh -c 'sh -c "$WORKER"; echo'`;

/** Lines of a script that start a worker. */
const KINDS = {
  "an orphan": '(sh -c "$WORKER" &); sleep 600',
  "a child without the environment": 'env -i sh -c "$WORKER"',
  timeout: 'timeout 600 sh -c "$WORKER"',
  "job control": `bash -c 'set -m; sh -c "$WORKER" & wait' < /dev/null 2>&1 | cat`,
  su: SU,
  "an orphan under su, under timeout": `timeout 600 su nobody -s /bin/sh -c '(sh -c "$WORKER" &); sleep 600'`,
  "an inner synod": '$SYNOD lock --ttl 60 "inner-$$" -- sh -c "$WORKER" < /dev/null 2>&1 | cat',
};

const ENDINGS = [
  { ending: "SIGTERM", cause: (run: Run) => run.signal("SIGTERM"), code: 143 },
  { ending: "SIGKILL", cause: (run: Run) => run.signal("SIGKILL"), code: 137 },
  { ending: "SIGSTOP", cause: (run: Run) => run.signal("SIGSTOP"), code: 115 },
  { ending: "a cut from the cluster", cause: (run: Run) => run.cutOff(), code: 115 },
  { ending: "a failure of the script", cause: (run: Run) => run.go(), code: 3 },
];

/** Starts a worker for each line, before any of them is ended, so that starting and ending do not compete for the CPU. */
async function startWorkers(lines: Record<string, string>, setup: Partial<JobSetup>): Promise<Record<string, Run>> {
  const runs: Record<string, Run> = {};
  for (const [kind, line] of Object.entries(lines)) {
    runs[kind] = await start("lock --ttl 6", `{ ${line}; } & read < go; exit 3`, setup);
    await runs[kind].number("worker");
  }
  return runs;
}

/** Whether the worker has ended at the moment at which a rival gets the lock. */
async function endsBeforeRival(run: Run): Promise<boolean> {
  const worker = await run.number("worker");
  return await client.withLock(run.name, () => !isAlive(worker));
}

/** Like `endsBeforeRival` for a slow search, during which the worker is only stopped. It must end afterward. */
async function stopsBeforeRival(run: Run): Promise<boolean> {
  const worker = await run.number("worker");
  const isIdle = await client.withLock(run.name, () => / T /.test(readProc(worker, "stat")) || !isAlive(worker));
  await expect.poll(() => isAlive(worker)).toBe(false);
  return isIdle;
}

describe.runIf(process.platform === "linux" && process.getuid?.() === 0)("a job", () => {
  describe.each(SESSIONS)("%s", (session) => {
    it.each(ENDINGS)("has ended when a rival gets its lock after $ending", async ({ cause, code }) => {
      await forAll(await startWorkers(KINDS, { session }), async (run) => {
        await cause(run);
        const hasEnded = await endsBeforeRival(run);
        signalProcess(await run.number("synod"), "SIGCONT");
        expect([await run.number("exit"), isAlive(await run.number("neighbor"))]).toEqual([code, true]);
        return hasEnded;
      });
    });

    it("is killed at once if somebody deletes its lock's key", async () => {
      await forAll(await startWorkers(KINDS, { session }), async (run) => {
        await client.delete({ prefix: `${run.name}/` }, { ownKeys: true });
        return (await run.number("exit")) === 115 && !isAlive(await run.number("worker"));
      });
    });

    it("keeps its lock after a success until gzip has written the whole archive", async () => {
      const dump = join(scratch.directory(), "dump");
      writeFileSync(dump, randomBytes(15_000_000));
      const script = `tee >(exec > part; gzip; sleep 2; mv part out.gz) < ${dump} | sha256sum; echo "worker $$."`;
      const run = await start("lock --once-in 3600", script, { session });
      await run.number("worker");
      const archive = await client.withLock(run.name, () => readFileSync(join(run.directory, "out.gz")));
      expect(gunzipSync(archive).equals(readFileSync(dump))).toBe(true);
      expect([await run.number("exit"), await hasRecordedSuccess(run)]).toEqual([0, true]);
    });

    it("leaves its daemons alone, also one whose parent exits while synod waits", async () => {
      const daemon = 'setsid -f sh -c "$WORKER"; read < go';
      const runs = await Promise.all(["lock", "elect", "register"].map((each) => start(each, daemon, { session })));
      const late = await start("lock", '(setsid sh -c "$WORKER" & read < go) &', { session });
      await late.says(/has succeeded/);
      runs.push(late);
      for (const run of runs) await run.number("worker");
      await Promise.all(runs.map((run, index) => (index === 0 ? run.signal("SIGTERM") : run.go())));
      expect(await Promise.all(runs.map((run) => run.number("exit")))).toEqual([143, 0, 0, 0]);
      for (const run of runs) expect(isAlive(await run.number("worker"))).toBe(true);
    });
  });

  it("ends after Ctrl-C, although su has ended the parent of its worker", async () => {
    const run = await start("lock", `su nobody -s /bin/sh -c 'sh -c "$WORKER" & wait'`, { session: "on a terminal" });
    await run.number("worker");
    run.child.stdin?.write("\u0003");
    expect(await endsBeforeRival(run)).toBe(true);
  });

  describe.each(["lock", "elect", "register"])("of %s, whose worker has a session of its own,", (command) => {
    const PARENT = `perl -MPOSIX -e '$| = 1; print "command $$.\\n"; fork or setsid, exec "sh", "-c", $ENV{WORKER}; sleep 600'`;
    const commandOf = ({ output }: Run): number => Number(/command (\d+)/.exec(output)?.[1]);
    const groupOf = async (run: Run): Promise<number> => Number(statOf(String(await run.number("synod")))?.group);
    const FROM_THE_TERMINAL: Record<string, (run: Run) => unknown> = {
      "a closed terminal": (run) => run.child.kill("SIGKILL"),
      "Ctrl-C": (run) => run.child.stdin?.write("\u0003"),
      "SIGTERM to the group": async (run) => process.kill(-(await groupOf(run)), "SIGTERM"),
      "SIGKILL to the command": (run) => process.kill(commandOf(run), "SIGKILL"),
    };

    /** Whether the worker has ended once the lock is free, or once `register` has exited. */
    async function endsInTime(run: Run): Promise<boolean> {
      if (command !== "register") return await endsBeforeRival(run);
      const synod = await run.number("synod");
      await expect.poll(() => isAlive(synod)).toBe(false);
      return !isAlive(await run.number("worker"));
    }

    /** Starts a daemon and then the parent, and waits until synod has searched twice since. */
    async function startAndSettle(script: string, session: (typeof SESSIONS)[number]) {
      const daemon = `setsid -f sh -c 'echo "daemon $$."; exec sleep 600'`;
      const run = await start(`${command} --ttl 6`, `${daemon}; ${script}`, { session });
      await Promise.all([run.number("worker"), run.number("daemon")]);
      await setTimeout(2 * snapshotPauseMs() + 1_000);
      return run;
    }

    it("ends it on a terminal, although its parent dies as soon as it has started", async () => {
      await forAll(FROM_THE_TERMINAL, async (cause) => {
        const run = await start(command, `exec ${PARENT}`, { session: "on a terminal" });
        await run.number("worker");
        await cause(run);
        return await endsInTime(run);
      });
    });

    it("ends it, and spares a daemon, however its parent dies", async () => {
      const [exec, terminal] = [`exec ${PARENT}`, "on a terminal"] as const;
      const signal = (name: NodeJS.Signals) => (run: Run) => process.kill(commandOf(run), name);
      const cases: Record<string, readonly [string, (typeof SESSIONS)[number], (run: Run) => unknown]> = {
        "SIGKILL without a terminal": [exec, "without a terminal", signal("SIGKILL")],
        "a worker without the environment": [`exec env -i WORKER="$WORKER" ${PARENT}`, terminal, signal("SIGHUP")],
        "a script that handles SIGHUP": [`trap 'sleep 1' HUP; ${PARENT}`, terminal, (run) => run.child.kill("SIGKILL")],
      };
      for (const [name, cause] of Object.entries(FROM_THE_TERMINAL)) cases[name] = [exec, terminal, cause];
      if (command !== "register")
        cases["SIGKILL to the group"] = [exec, terminal, async (run) => process.kill(-(await groupOf(run)), "SIGKILL")];
      await forAll(cases, async ([script, session, cause]) => {
        const run = await startAndSettle(script, session);
        await cause(run);
        return (await endsInTime(run)) && isAlive(await run.number("daemon"));
      });
    });
  });

  it.each(["lock --once-in 3600", "elect", "register"])(
    "is no success for %s if signal 40 kills it",
    async (command) => {
      const run = await start(command, "kill -40 $$");
      expect([await run.number("exit"), await hasRecordedSuccess(run)]).toEqual([168, false]);
    },
  );

  it.each(["lock", "register"])("runs under %s in a working directory that was deleted", async (command) => {
    const run = await start(
      "lock",
      `mkdir gone; cd gone; rmdir ../gone; $SYNOD ${command} "inner-$$" $VALUE -- sh -c 'exit 3'`,
      { env: { VALUE: command === "lock" ? "" : "here" } },
    );
    expect(await run.number("exit")).toBe(3);
  });

  it.for([
    ["a starter such as pg_ctl that times out", `exec sh -c 'setsid sh -c "$WORKER" & sleep 2; exit 3'`, 3],
    ["a starter in a script that then fails", `sh -c 'setsid sh -c "$WORKER" & sleep 2'; exit 3`, 3],
    ["a script whose pipe breaks", `setsid -f sh -c "$WORKER"; sleep 0.02; exit 141`, 141],
  ] as const)("spares the daemon of %s", async ([, script, code]) => {
    const run = await start("lock", script, { session: code === 141 ? "on a terminal" : "without a terminal" });
    expect([await run.number("exit"), isAlive(await run.number("worker"))]).toEqual([code, true]);
  });

  it("runs with little address space", async () => {
    const run = await start("lock", `ulimit -v 2000000; $SYNOD lock "inner-$$" -- sh -c 'exit 3'`);
    expect(await run.number("exit")).toBe(3);
  });

  it("ends although all processes whose command line names synod are killed", async () => {
    const run = await start("lock --ttl 4", 'exec sh -c "$WORKER"');
    await run.number("worker");
    for (const pid of run.processes())
      if (readProc(pid, "cmdline").includes("synod") || pid === (await run.number("synod")))
        signalProcess(pid, "SIGKILL");
    expect(await endsBeforeRival(run)).toBe(true);
  });

  it("has one worker at a time under elect, through two losses", async () => {
    const run = await start("elect --ttl 4", 'timeout 600 sh -c "$WORKER"; echo');
    for (const terms of [1, 2]) {
      await run.says(new RegExp(`(worker.*){${terms}}`, "s"));
      run.cutOff();
      await run.says(new RegExp(`(no longer leads.*){${terms}}`, "s"));
      expect([...run.output.matchAll(/worker (\d+)/g)].filter(([, pid]) => isAlive(Number(pid)))).toEqual([]);
      run.cutOff(false);
    }
  });

  it("gets SIGTERM only in the command's session, and SIGKILL in the others", async () => {
    const logs = (name: string): string =>
      `sh -c 'trap "echo ${name} got TERM" TERM; echo up; while :; do sleep 1 & wait; done'`;
    const script = `set -m; ${logs("group")} & (trap : TERM; setsid -w ${logs("session")} & sleep 600; wait) & read < go; exit 3`;
    const runs = { synod: await start("lock", script), watchdog: await start("lock --ttl 4", script) };
    for (const run of Object.values(runs)) await run.says(/up.*up/s);
    await runs.synod.go();
    await runs.watchdog.signal("SIGKILL");
    await forAll(runs, (run) =>
      client.withLock(run.name, () => run.output.match(/\w+ got TERM/g)?.join() === "group got TERM"),
    );
  });

  it("under an inner synod that waits after a success ends with the outer lock", async () => {
    const run = await start("lock", `$SYNOD lock --ttl 300 "inner-$$" -- sh -c 'sleep 600 & echo "worker $!."'`);
    const worker = await run.number("worker");
    await run.says(/has succeeded/);
    await client.delete({ prefix: `${run.name}/` }, { ownKeys: true });
    await expect.poll(() => isAlive(worker)).toBe(false);
  });

  describe("whose session has become empty", () => {
    it.each(["a failure", "SIGSTOP", "SIGKILL"] as const)(
      "spares the next user of that id after %s",
      async (signal) => {
        const script = `trap : HUP; trap '' TERM; setsid -w sh -c "$WORKER" & while :; do read < go && exit 3; done`;
        const run = await start("lock --ttl 6", script);
        const worker = await run.number("worker");
        await run.signal(signal === "SIGKILL" ? signal : "SIGHUP");
        await reuseSession(worker);
        if (signal === "a failure") await run.go();
        if (signal === "SIGSTOP") await run.signal(signal);
        expect(await client.withLock(run.name, () => isAlive(worker))).toBe(true);
      },
    );

    it("spares the next user of the command's pid, although synod was paused meanwhile", async () => {
      const run = await start("lock --ttl 60", 'sleep 600 & echo "worker $!. command $$"');
      await run.says(/has succeeded/);
      const command = Number(/command (\d+)/.exec(run.output)?.[1]);
      await run.signal("SIGSTOP");
      await reuseSession(command, await run.number("worker"));
      await run.signal("SIGCONT");
      expect([await run.number("exit"), isAlive(command)]).toEqual([0, true]);
    });
  });

  it("keeps its lock while each process starts the next one and exits", async () => {
    const relay =
      'relay() { if [ $1 = 0 ]; then touch done; else relay $(($1 - 1)) & fi; }; echo "worker $$."; relay 400';
    const run = await start("lock", relay);
    await run.number("worker");
    expect(await client.withLock(run.name, () => existsSync(join(run.directory, "done")))).toBe(true);
  });

  it("ends under a synod that is PID 1 and has no /proc of its own", async () => {
    const env = { SYNOD: `unshare --pid --fork ${process.execPath} ${MAIN}` };
    expect(await (await start("lock", "sleep 600 & exit 3", { env })).number("exit")).toBe(3);
  });

  describe("whose command has succeeded, and has left a helper", () => {
    const HELPER = 'sleep 600 & echo "worker $!."';

    it("says what it waits for, and succeeds once somebody ends the helper", async () => {
      const run = await start("lock --once-in 3600", HELPER);
      const helper = await run.number("worker");
      await run.says(new RegExp(`sleep \\(${helper}\\).*end those processes, not synod.*setsid -f`, "s"));
      expect(await client.leader(run.name)).not.toBeNull();
      process.kill(helper);
      expect([await run.number("exit"), await hasRecordedSuccess(run)]).toEqual([0, true]);
    });

    it("is no success if its wait is ended", async () => {
      await forAll(Object.fromEntries(ENDINGS.slice(0, -1).map((each) => [each.ending, each])), async (ending) => {
        const run = await start("lock --ttl 6 --once-in 3600", HELPER);
        await run.says(/has succeeded/);
        await ending.cause(run);
        const hasEnded = await endsBeforeRival(run);
        signalProcess(await run.number("synod"), "SIGCONT");
        return hasEnded && (await run.number("exit")) === ending.code && !(await hasRecordedSuccess(run));
      });
    });

    it("keeps the 0 with which its command exits after a stop signal, and does not wait", async () => {
      const run = await start("lock", `trap 'exit 0' TERM; timeout 600 sh -c "$WORKER" & wait`);
      await run.number("worker");
      await run.signal("SIGTERM");
      expect([await run.number("exit"), isAlive(await run.number("worker"))]).toEqual([0, false]);
    });

    it("is no success for --once-in if its command exits with 0 after a stop signal", async () => {
      await forAll(Object.fromEntries(SESSIONS.map((session) => [session, session])), async (session) => {
        const script = `set -e; trap 'rm -f tmp; exit' INT TERM EXIT; sh -c 'echo "worker $$."; exec sleep 600'`;
        const run = await start("lock --once-in 3600", script, { session });
        await run.number("worker");
        await run.signal("SIGTERM");
        const isReported =
          (await run.number("exit")) === 143 && run.output.includes("exited with 0, but synod got SIGTERM");
        return isReported && !(await hasRecordedSuccess(run));
      });
    });

    it.each(["elect", "register"])("is ended by %s, after the last lines of its log", async (command) => {
      const run = await start(command, `${HELPER}; exec > >(cat; sleep 0.2; echo last line)`);
      const helper = await run.number("worker");
      expect([await run.number("exit"), isAlive(helper)]).toEqual([0, false]);
      expect(run.output).toMatch(new RegExp(`last line\n.*ends the rest of its job: sleep \\(${helper}\\)`));
    });
  });

  it("survives stop signals to all processes of its service, and its watchdog stays armed", async () => {
    const run = await start(
      "elect --ttl 4",
      `trap '' TERM INT QUIT HUP; echo "worker $$."; sleep 6; echo done; sleep 600`,
    );
    const [worker, neighbor] = [await run.number("worker"), await run.number("neighbor")];
    const service = run.processes().filter((pid) => pid !== run.child.pid && pid !== neighbor);
    for (const signal of ["SIGINT", "SIGTERM", "SIGQUIT", "SIGHUP"] as const)
      for (const pid of service) signalProcess(pid, signal);
    await run.says(/done|exit/);
    expect(isAlive(worker)).toBe(true);
    await run.signal("SIGSTOP");
    expect(await endsBeforeRival(run)).toBe(true);
  });

  it("has a watchdog that the caller's environment does not change, although /bin/sh is bash", async () => {
    const variables = ["TMOUT=1", "SHELLOPTS=errexit", "BASH_FUNC_sleep%%=() { :; }"];
    await forAll(Object.fromEntries(variables.map((variable) => [variable, variable])), async (variable) => {
      const wrapper = join(scratch.directory(), "synod");
      writeFileSync(wrapper, `mount --bind /bin/bash /bin/sh; exec env '${variable}' ${process.execPath} ${MAIN} "$@"`);
      const env = { SYNOD: `unshare --mount sh ${wrapper}` };
      const run = await start("lock --ttl 6", `/bin/sleep 3; exec sh -c "$WORKER"`, { env });
      await run.says(/worker|exit/);
      if (run.output.includes("exit")) return false;
      await run.signal("SIGKILL");
      return await endsBeforeRival(run);
    });
  });

  it("leaves no watchdog behind once it has ended, even if synod was killed", async () => {
    const run = await start("lock --ttl 600", 'echo "worker $$."; exec sleep 600');
    await run.number("worker");
    await run.signal("SIGKILL");
    await expect.poll(() => run.processes().length).toBe([run.child.pid, await run.number("neighbor")].length);
  });

  describe.each([
    { tool: "grep", how: "fails", script: "exit 127" },
    { tool: "grep", how: "hangs", script: "exec sleep 600" },
    { tool: "awk", how: "fails", script: "exit 127" },
    { tool: "awk", how: "hangs", script: "exec sleep 600" },
  ])("if $tool $how", ({ tool, script }) => {
    it("works no more when a rival gets its lock, and then ends", async () => {
      const path = scratch.directory();
      writeFileSync(join(path, tool), `#!/bin/sh\n${script}`, { mode: 0o755 });
      const env = { PATH: `${path}:${process.env["PATH"]}` };
      const cases = [
        ...ENDINGS.map(({ ending, cause }) => [ending, { cause, line: KINDS["an orphan"] }]),
        ...(["su", "an inner synod"] as const).map((kind) => [
          `SIGSTOP with ${kind}`,
          { cause: (run: Run) => run.signal("SIGSTOP"), line: KINDS[kind] },
        ]),
      ];
      await forAll<{ cause: (run: Run) => unknown; line: string }>(
        Object.fromEntries(cases),
        async ({ cause, line }) => {
          const run = await start("lock --ttl 6", `{ ${line}; } & read < go; exit 3`, { env });
          await run.number("worker");
          await cause(run);
          return await stopsBeforeRival(run);
        },
      );
    });
  });

  it("keeps its lock, and stops working in time, among 3,000 other processes", async () => {
    const script = "for each in $(seq 3000); do sleep 600 & done; echo started; wait";
    const others = new Program(["sh", "-c", script], {}, scratch.directory(), { detached: true });
    onTestFinished(() => void signalProcess(-Number(others.child.pid), "SIGKILL"));
    await others.says(/started/);
    for (const session of ["without a terminal", "on a terminal"] as const) {
      const healthy = await start("lock --ttl 2", "sleep 4 &", { session });
      expect(await healthy.number("exit")).toBe(0);
      const { su } = await startWorkers({ su: SU }, { session });
      await su?.signal("SIGSTOP");
      expect(await stopsBeforeRival(su as Run)).toBe(true);
    }
  });

  describe.each(["elect", "register"])("under %s", (command) => {
    const SERVER = `trap 'echo reloaded' HUP; sleep 600 & echo "worker $!."; while :; do read < go && exit 3; done`;
    const keys = async ({ name }: Run) => (await client.range(name, { ownKeys: true })).items;

    it("is reloaded by SIGHUP, which spares its workers, and keeps its key", async () => {
      const run = await start(command, SERVER);
      const worker = await run.number("worker");
      await expect.poll(() => keys(run)).toHaveLength(1);
      const before = await keys(run);
      for (const count of [1, 2]) {
        await run.signal("SIGHUP");
        await run.says(new RegExp(`(reloaded.*){${count}}`, "s"));
      }
      expect([await keys(run), isAlive(worker)]).toEqual([before, true]);
      await run.go();
      expect([await run.number("exit"), run.output.match(/reloaded/g)?.length]).toEqual([3, 2]);
    });

    it("exits if its command dies of SIGHUP", async () => {
      const run = await start(command, 'echo "worker $$."; exec sleep 600');
      await run.number("worker");
      await run.signal("SIGHUP");
      expect([await run.number("exit"), await keys(run)]).toEqual([129, []]);
    });
  });

  it("starts under elect although SIGHUP came while it was on standby", async () => {
    const name = randomUUID();
    const run = await client.withLock(name, async () => {
      const standby = await start("elect", "exit 3", { args: `elect ${name}` });
      await expect.poll(async () => (await client.range(name, { ownKeys: true })).count).toBe(2);
      await standby.signal("SIGHUP");
      return standby;
    });
    expect(await run.number("exit")).toBe(3);
  });
});
