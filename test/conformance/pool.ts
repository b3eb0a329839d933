import { cpus } from "node:os";
import { setTimeout as pause } from "node:timers/promises";

/** Long enough to see the load of a job that has just begun. */
const SAMPLE_MS = 300;

const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0);

/** Most tests mainly wait, but some keep all cores busy. So a task joins others only while half a core is idle. */
export async function inPool<Task>(
  tasks: readonly Task[],
  size: number,
  perform: (task: Task) => Promise<void>,
): Promise<void> {
  const running = new Set<Promise<unknown>>();
  for (const task of tasks) {
    while (running.size > 0) {
      const before = idleMs();
      await Promise.race([pause(SAMPLE_MS), ...running]);
      if (running.size < size && idleMs() - before >= SAMPLE_MS / 2) break;
    }
    const run: Promise<unknown> = perform(task).then(() => running.delete(run));
    running.add(run);
  }
  await Promise.all(running);
}
