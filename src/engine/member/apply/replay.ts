import { assert } from "../../../base/codec/assert.ts";
import { bound } from "../../../base/codec/bound.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import type { Slot } from "../../../paxos/ids.ts";
import type { StateMachine } from "../../state-machine.ts";
import type { ReplicatedState } from "../../state/replicated-state.ts";
import { reread } from "../../storage/errors.ts";
import type { Storage } from "../../storage/interface.ts";
import type { EventLoop, Timers } from "../../../base/time/clock.ts";
import { Applier } from "./applier.ts";
import { restoreState } from "./restore-state.ts";

/** How much of the WAL a replay holds in memory. It exceeds the size of a batch, so that no batch is read twice. */
const READ_BYTES = bound("replayReadBytes", 1280 * 1024);

/**
 * Restores the newest snapshot, and applies every entry that the log marks as chosen. A member is created only after
 * that, so nobody sees its state go back (rule 11a, no read before the replay). The memory that this needs does not
 * depend on the length of the log. Throws `SYNOD_ERR_CORRUPT`, and `SYNOD_ERR_STOPPING` once `signal` is aborted.
 */
export async function replay(
  storage: Pick<Storage, "bootstrap" | "recovered" | "openSnapshot" | "readValues"> &
    Partial<Pick<Storage, "progress">>,
  machine: StateMachine<ReplicatedState>,
  clock: Pick<Timers & EventLoop, "nowMs" | "defer">,
  signal?: AbortSignal,
): Promise<Applier> {
  const { bootstrap } = storage;
  const { snapshot, chosenThrough } = storage.recovered;
  assert(bootstrap !== null, "only a member of a cluster replays its WAL");
  const applier = new Applier(clock, { state: await restoreState(storage, machine), snapshot, bootstrap });
  const note = storage.progress?.applied;
  if (note?.dataHash !== undefined) applier.probe = { slot: note.slot };
  while (applier.slot < chosenThrough) {
    if (signal?.aborted === true) throw new SynodError("SYNOD_ERR_STOPPING");
    const from = (applier.slot + 1) as Slot;
    applier.pushValues(await reread(() => storage.readValues(from, chosenThrough, READ_BYTES.value)));
    assert(applier.waiting > 0, "the log holds every chosen slot above the snapshot");
    // Yield to the event loop between time slices, so that the process still answers health probes.
    while (applier.run()) await new Promise<void>((resolve) => clock.defer(resolve));
  }
  assert(applier.waiting === 0, "a member starts only after the whole replay");
  return applier;
}
