import { expect, it, onTestFinished, vi } from "vitest";
import { MISMATCH_WINDOW_MS } from "../../../src/engine/bootstrap/former-peers.ts";
import { type Fence, saveFence } from "../../../src/engine/storage/directory/fence-file.ts";
import { memberId } from "../../../src/paxos/ids.ts";
import { MismatchWindow } from "../../../src/server/process/cluster-id-mismatch.ts";
import { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";
import { DIRECTORY } from "../../engine/storage/fixtures.ts";

const fence: Fence = { kind: "clusterIdMismatch", reason: "a call" };
const member = (name: string) => ({ id: memberId(name.repeat(32)), name, address: `${name}:1` });
const alone = { voters: [member("a")], learners: [], removed: [] };

function every(ms: number, tick: () => void): () => void {
  const timer = setInterval(tick, ms);
  return () => clearInterval(timer);
}

it.each([
  ["has run for a shorter time", true, MISMATCH_WINDOW_MS - 1, {}],
  ["has run for the whole window", false, MISMATCH_WINDOW_MS, {}],
  ["has stopped again", true, MISMATCH_WINDOW_MS, { fence }],
  ["has not begun", true, MISMATCH_WINDOW_MS, { replaying: true }],
  ["has a second member", false, 1_000, { configuration: { ...alone, learners: [member("b")] } }],
])("a stopped initial member that restarted and %s asks again: %s", async (_, asks, ms, changes) => {
  const fileSystem = new SimulatedDisk().fileSystem();
  await saveFence(fileSystem, DIRECTORY, fence);
  const mismatchWindow = new MismatchWindow(fileSystem, DIRECTORY);
  await mismatchWindow.load();
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  mismatchWindow.monitor({ every }, { replaying: false, fence: null, configuration: alone, ...changes });
  await vi.advanceTimersByTimeAsync(ms);
  expect(mismatchWindow.isRenewed).toBe(asks);
  await mismatchWindow.load();
  expect(mismatchWindow.isRenewed).toBe(asks);
});
