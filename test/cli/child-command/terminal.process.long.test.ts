import { describe, expect, it, onTestFinished } from "vitest";
import { SynodClient } from "../../../src/index.ts";
import { startApi } from "../../server/http/fixture.ts";
import { MAIN } from "../../harness/paths.ts";
import { isAlive, Program } from "../../harness/program.ts";

/** Runs `synod ARGS -- sh -c JOB` in a shell on a real pseudo-terminal. */
async function onTerminal(args: string, job: string): Promise<{ terminal: Program; url: string }> {
  const { url } = await startApi();
  const line = `trap : INT; "$NODE" "$MAIN" ${args} -- sh -c "$JOB"; echo "exit $?."; sleep 600`;
  const env = { SHELL: "/bin/sh", NODE: process.execPath, MAIN, JOB: job, SYNOD_ENDPOINT: url };
  const terminal = new Program(["script", "--quiet", "--command", line, "/dev/null"], env);
  onTestFinished(() => void terminal.child.kill("SIGKILL"));
  return { terminal, url };
}

function pidsOf({ output }: Program, name: string): number[] {
  return [...output.matchAll(new RegExp(`${name} (\\d+)`, "g"))].map(([, pid]) => Number(pid));
}

// The `script` of macOS has other options, and refuses a socket as its input.
describe.runIf(process.platform === "linux")("on a terminal", () => {
  it.each(["lock job", "elect job", "register job here"])("the command of synod %s can ask", async (args) => {
    const { terminal } = await onTerminal(args, 'echo Password: > /dev/tty; read word < /dev/tty; echo "got $word"');
    await terminal.says(/Password:|exit/);
    terminal.child.stdin?.write("secret\n");
    await terminal.says(/exit \d+\./);
    expect(terminal.output).toMatch(/got secret\s+exit 0\./);
  });

  it("Ctrl-C reaches the command once, and the lock lasts until the command ends", async () => {
    const program = `process.on("SIGINT", () => console.log("interrupted")).on("SIGUSR2", () => process.exit(7));
      console.log("synod " + process.ppid); setInterval(() => {}, 1000)`;
    const { terminal, url } = await onTerminal("lock job", `exec "$NODE" -e '${program}'`);
    await using client = new SynodClient({ endpoints: [url] });
    await terminal.says(/synod \d+\s/);
    terminal.child.stdin?.write("\u0003");
    await terminal.says(/interrupted/);
    expect(await client.leader("job")).not.toBeNull();
    // synod handles its signals in order, so a second SIGINT would arrive before this one.
    for (const pid of pidsOf(terminal, "synod")) process.kill(pid, "SIGUSR2");
    await terminal.says(/exit \d+\./);
    expect(terminal.output.match(/interrupted|exit \d+/g)).toEqual(["interrupted", "exit 7"]);
    expect(await client.leader("job")).toBeNull();
  });

  it("a loss ends the orphans of an inner synod lock, although none of its streams is a terminal", async () => {
    const orphan = `(sh -c "trap \\"\\" TERM; echo job \\$\\$; exec sleep 600" &); sleep 600`;
    const inner = `"$NODE" "$MAIN" lock --ttl 300 inner -- sh -c '${orphan}' < /dev/null 2>&1 | cat`;
    const { terminal, url } = await onTerminal("lock job", inner);
    await using client = new SynodClient({ endpoints: [url] });
    await terminal.says(/job \d+\s/);
    await client.delete({ prefix: "job/" }, { ownKeys: true });
    await expect.poll(() => pidsOf(terminal, "job").filter(isAlive)).toEqual([]);
  });
});
