// Jobs on a terminal of macOS, which has no /proc, and hides the environment of its own programs. Linux imitates both.
import { writeFile } from "node:fs/promises";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { SynodClient } from "../../../src/index.ts";
import { MAIN } from "../../harness/paths.ts";
import { isAlive, Scratch } from "../../harness/program.ts";
import { startApi } from "../../server/http/fixture.ts";
import { writeStandIns } from "../../support/stand-ins.ts";
import { JobRun } from "./start-job.ts";

const HIDE_PROC = `import fs from "node:fs"; import module from "node:module";
  const { readFileSync } = fs;
  fs.readFileSync = (path, ...rest) => readFileSync(String(path).startsWith("/proc/") ? "/absent" : path, ...rest);
  module.syncBuiltinESMExports();`;

/** Shows the environment only of a program named `brewed`. It writes "no terminal" as macOS does. */
const PS = `for word; do shift; [ "$word" = -E ] || set -- "$@" "$word"; done
  /bin/ps "$@" | sed 's/ ? / ?? /' | while read -r pid rest; do
    case $rest in *" brewed 600") rest="$rest $(tr '\\0\\n' '  ' < /proc/$pid/environ)" ;; esac
    printf '%s\\n' "$pid $rest"
  done`;

const scratch = new Scratch();
afterAll(() => scratch.clean());

/** `before` runs in the script that calls synod. It and the job can wait for the test with `read < go`. */
async function start(script: string, before: string = ":"): Promise<{ run: JobRun; client: SynodClient }> {
  const { url } = await startApi();
  const home = scratch.directory();
  await writeFile(join(home, "hide.mjs"), HIDE_PROC);
  // The script starts before the pipe `go` is created below.
  const lines = [
    "until [ -p go ]; do sleep 0.05; done",
    before,
    `exec ${process.execPath} --import ${home}/hide.mjs ${MAIN} "$@"`,
  ];
  await writeFile(join(home, "synod"), lines.join("\n"));
  const PATH = `${writeStandIns(home, { ps: PS, setsid: "exit 127" })}:${process.env["PATH"]}`;
  const env = { PATH, SYNOD: `bash ${home}/synod` };
  const run = new JobRun({ args: "lock --ttl 6 job", script, endpoint: url, session: "on a terminal", env });
  execFileSync("mkfifo", [join(run.directory, "go")]);
  const client = new SynodClient({ endpoints: [url] });
  scratch.onClean(() => client.close());
  return { run, client };
}

describe.runIf(process.platform === "linux")("a job on a terminal of macOS", () => {
  it("keeps its lock until an orphan that is a system program has ended", async () => {
    const { run, client } = await start('(sleep 2; echo "daemon 1.") & echo "worker $!."');
    const worker = await run.number("worker");
    expect(await client.withLock("job", () => isAlive(worker))).toBe(false);
    expect([await run.number("exit"), await run.number("daemon")]).toEqual([0, 1]);
  });

  it.each(["a loss", "synod's death"])("ends such an orphan after %s", async (ending) => {
    const { run, client } = await start('(sh -c "$WORKER" &); sleep 600');
    const worker = await run.number("worker");
    if (ending === "a loss") await client.delete({ prefix: "job/" }, { ownKeys: true });
    else process.kill(await run.number("synod"), "SIGKILL");
    await expect.poll(() => isAlive(worker), { timeout: 30_000 }).toBe(false);
    expect(isAlive(await run.number("neighbor"))).toBe(true);
  });

  it("leaves out an older orphan, and a newer one whose environment shows that it is not ours", async () => {
    const foreign = `(read < go; (exec -a brewed sleep 600) & echo "worker $!."; { sleep 0.5; echo > go; } &) &`;
    const { run } = await start(
      "echo > go; sleep 0.2; read < go; exit 3",
      `(sleep 600 & echo "daemon $!."); ${foreign}`,
    );
    expect(await run.number("exit"), run.output).toBe(3);
    expect([await run.number("daemon"), await run.number("worker")].map(isAlive)).toEqual([true, true]);
  });

  it("does not wait for a helper that is started as synod advises", async () => {
    const { run: waiting } = await start("sleep 600 &");
    await waiting.says(/start it with `.*`/);
    const advice = /start it with `(.*)`/.exec(waiting.output)?.[1] ?? "";
    const { run } = await start(`${advice.replace("helper", () => `sh -c 'echo $$ > go; exec sleep 600'`)} || exit
      echo "daemon $(cat go)."`);
    expect(await run.number("exit")).toBe(0);
    expect(isAlive(await run.number("daemon"))).toBe(true);
  });
});
