import { expect, it, onTestFinished, vi } from "vitest";
import { PROBATION_MS } from "../../../src/engine/bootstrap/former-peers.ts";
import { type Fence, saveFence } from "../../../src/engine/storage/directory/fence-file.ts";
import { memberId } from "../../../src/paxos/ids.ts";
import { Probation } from "../../../src/server/process/probation.ts";
import { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";
import { DIRECTORY } from "../../engine/storage/fixtures.ts";

const fence: Fence = { kind: "usurper", reason: "a call" };
const member = (name: string) => ({ id: memberId(name.repeat(32)), name, address: `${name}:1` });
const alone = { voters: [member("a")], learners: [], removed: [] };

function every(ms: number, tick: () => void): () => void {
  const timer = setInterval(tick, ms);
  return () => clearInterval(timer);
}

it.each([
  ["has run for a shorter time", true, PROBATION_MS - 1, {}],
  ["has run for its whole probation", false, PROBATION_MS, {}],
  ["has stopped again", true, PROBATION_MS, { fence }],
  ["has not begun", true, PROBATION_MS, { replaying: true }],
  ["has a second member", false, 1_000, { configuration: { ...alone, learners: [member("b")] } }],
])("a stopped initial member that restarted and %s asks again: %s", async (_, asks, ms, changes) => {
  const fileSystem = new SimulatedDisk().fileSystem();
  await saveFence(fileSystem, DIRECTORY, fence);
  const probation = new Probation(fileSystem, DIRECTORY);
  await probation.load();
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  probation.monitor({ every }, { replaying: false, fence: null, configuration: alone, ...changes });
  await vi.advanceTimersByTimeAsync(ms);
  expect(probation.isRenewed).toBe(asks);
  await probation.load();
  expect(probation.isRenewed).toBe(asks);
});
