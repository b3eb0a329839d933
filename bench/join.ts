import type { Members } from "../src/api/types.ts";
import { NodeProcesses } from "../src/local/node-processes.ts";
import type { LoadResult } from "./load/job.ts";
import type { LoadProcess } from "./load/process.ts";
import type { SynodSystem } from "./systems/synod.ts";
import { compareWindows, fill, oneWindow, quietWindows } from "./write-windows.ts";

/** Size of the state that the new member has to receive. Each value has 1 MiB. */
const STATE_MIB = 200;
const MAX_WINDOWS = 150;

/**
 * Measures how much a joining member slows down writes. Adds a fourth member to a cluster of three with 200 MiB of
 * state, under a write load, and returns a report. All members share the cores and the disk of this machine, so the
 * result includes the work of the new member itself.
 */
export async function runJoin(system: SynodSystem, load: LoadProcess, directory: string): Promise<string> {
  await fill(system.urls()[0] as string, STATE_MIB);
  const before = await quietWindows(system, load);
  const outside = new NodeProcesses({ directory });
  try {
    const { url } = await outside.launch("new-member");
    const startedAtMs = performance.now();
    const during: LoadResult[] = [];
    const added = add(system.urls()[0] as string, new URL(url).host);
    do during.push(await oneWindow(system, load));
    while (during.length < MAX_WINDOWS && !(await isCaughtUp(system, await added)));
    const seconds = ((performance.now() - startedAtMs) / 1_000).toFixed(1);
    return compareWindows(`A new member received ${STATE_MIB} MiB of state in ${seconds} s`, before, during);
  } finally {
    await outside.shutdown(0);
  }
}

/** Adds the new member as a learner, and returns its id. */
async function add(url: string, address: string): Promise<string> {
  const response = await fetch(`${url}/v1/members`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ address }),
  });
  if (!response.ok) throw new Error(`the new member was not added: ${await response.text()}`);
  const { members } = (await response.json()) as Members;
  return members.find((member) => member.address === address)?.id as string;
}

async function isCaughtUp(system: SynodSystem, id: string): Promise<boolean> {
  const { members } = (await (await fetch(`${system.urls()[0]}/v1/members`)).json()) as Members;
  return members.find((member) => member.id === id)?.caughtUp === true;
}
