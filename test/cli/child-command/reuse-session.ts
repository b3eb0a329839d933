import { onTestFinished } from "vitest";
import { signalProcess } from "../../../src/cli/child-command/signals.ts";
import { Program } from "../../harness/program.ts";

/** Kills a session's last process, and has another program start a session with the same id 1.5 s later. Needs root. */
export async function reuseSession(id: number, lastPid = id): Promise<void> {
  const script = `sleep 0.5; kill -9 ${lastPid}; while kill -0 ${lastPid}; do sleep 0.1; done; sleep 1.5
    until [ "$!" = ${id} ]; do
      kill $!; echo ${id - 1} > /proc/sys/kernel/ns_last_pid; setsid sleep 60 > /dev/null 2>&1 &
    done`;
  await new Program(["bash", "-c", script]).ended;
  onTestFinished(() => void signalProcess(id, "SIGKILL"));
}
