// Preloaded into a member. It prints the CPU time of each long turn of the event loop, which a busy machine hardly
// changes, unlike the time on the clock.

const LONG_MS = 20;

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

let lastMs = cpuMs();
setInterval(() => {
  const turnMs = cpuMs() - lastMs;
  if (turnMs > LONG_MS) console.log(JSON.stringify({ turnMs: Math.round(turnMs) }));
  lastMs = cpuMs();
}, 1).unref();
