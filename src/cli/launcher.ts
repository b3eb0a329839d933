/** A poll on this machine. It waits for no disk and no link. */
const CHECK_MS = 100;

/**
 * Stops this process when its launcher dies. If Node was too old, the launcher (bin/synod.mjs) started this process
 * with a newer one. A channel to it would not survive `sizeHeap`, so this checks whether the parent has changed.
 */
export function stopWithLauncher(): void {
  const launcher = process.env["SYNOD_LAUNCHER_PID"];
  if (launcher === undefined) return;
  delete process.env["SYNOD_LAUNCHER_PID"];
  const timer = setInterval(() => {
    if (process.ppid === Number(launcher)) return;
    clearInterval(timer);
    process.kill(process.pid, "SIGTERM");
  }, CHECK_MS).unref();
}
