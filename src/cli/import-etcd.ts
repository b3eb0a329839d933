import type { Follower } from "../etcd/import/follower.ts";
import { type ImportFlags, importSnapshot } from "../etcd/import/import-snapshot.ts";
import { narrator } from "./progress.ts";
import { nextSteps } from "./new-member.ts";

/** How often to print the progress. It waits for nothing. */
const PROGRESS_MS = 1_000;
/** SIGHUP is excluded: a disconnected terminal must not be mistaken for the operator's decision to switch over. */
const SWITCH_SIGNALS = ["SIGINT", "SIGTERM"] as const;

const { say } = narrator;

export async function importEtcd(flags: ImportFlags): Promise<void> {
  const { hasLogins } = await importSnapshot(flags, { ...narrator, untilSwitch });
  process.stdout.write(nextSteps(flags, " --etcd-listen HOST:PORT"));
  if (hasLogins)
    say("`synod node` also serves the keys on its own port, which ignores etcd's users. Protect it with access rules.");
}

async function untilSwitch(follower: Follower, store: { readonly revision: number }): Promise<void> {
  const signal = switchSignal();
  let shown = store.revision;
  say(`Following etcd at revision ${shown}. To switch, stop etcd's clients, then press Ctrl-C or send SIGTERM.`);
  const progress = setInterval(() => {
    if (store.revision !== shown) say(`At revision ${store.revision}.`);
    shown = store.revision;
  }, PROGRESS_MS);
  await follower.follow(signal).finally(() => clearInterval(progress));
}

/**
 * Aborts on the first signal. Later ones are ignored, because `npx` forwards a Ctrl-C that this process also receives
 * directly.
 */
function switchSignal(): AbortSignal {
  const controller = new AbortController();
  controller.signal.addEventListener("abort", () => say("Reading etcd's last changes. To give up, press Ctrl-\\."));
  for (const name of SWITCH_SIGNALS) process.on(name, () => controller.abort());
  return controller.signal;
}
