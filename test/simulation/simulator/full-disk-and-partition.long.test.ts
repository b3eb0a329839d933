import { expect, it } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { peerCodec } from "../../../src/engine/member/peers/peer-codec.ts";
import { slot } from "../../../src/paxos/ids.ts";
import { memberIdOf, scenarioConfiguration } from "../../../src/simulation/scenario/names.ts";
import { Clients } from "../../../src/simulation/simulator/clients.ts";
import { Computer } from "../../../src/simulation/simulator/computer.ts";
import { Network } from "../../../src/simulation/simulator/network.ts";
import type { Path } from "../../../src/simulation/simulator/partitions.ts";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import type { SafetyChecker } from "../../../src/simulation/simulator/safety-checker.ts";
import { World } from "../../../src/simulation/simulator/world.ts";
import type { StoreMember } from "../../../src/store/member/store-member.ts";
import { STORE } from "../../../src/store/store-state.ts";
import { del, put } from "../../store/helpers.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";
import { type StoreComputer, storeProgram } from "../../../src/simulation/simulator/store-program.ts";

const QUIET = { latencyMs: 0.2, jitterMs: 0.2, loss: 0, repetition: 0, reordering: 0, lateness: 0 };
const TAKE_ROOM_MS = 50;
/** Each member reaches only its neighbours. */
const CHAIN = [2, 3, 5, 4, 1];

/** Five members under load, led by `leader`. Then `paths` are cut, and the disk of `full` stays full. */
async function cluster(leader: number, full: number, paths: readonly Path[]) {
  const world = new World(leader, drainPromises);
  const checker = new Proxy({}, { get: () => () => {} }) as SafetyChecker;
  const bootstrap = {
    cluster: "c".repeat(32),
    origin: bootstrappedAt(0),
    configuration: scenarioConfiguration(5),
    configurationSlot: slot(0),
  };
  const computers: StoreComputer[] = [1, 2, 3, 4, 5].map(
    (number) =>
      new Computer(number, 1, bootstrap, {
        world,
        network: () => network,
        checker,
        limits: {},
        segmentBytes: 65_536,
        snapshotBytes: 1_000_000,
        syncMs: () => 0.5,
        callMs: () => 0,
        program: storeProgram(),
        codec: () => peerCodec(STORE),
        isRemembered: () => false,
      }),
  );
  const network = new Network(world, () => QUIET, computers);
  const clients = new Clients({
    world,
    computers: () => computers,
    plan: { clients: 6, keys: 3, pauseMs: 30, sessionPauseMs: 30, timeoutMs: 3_000 },
  });
  for (const computer of computers) computer.start();
  clients.start();
  const computerOf = (number: number): StoreComputer => computers[number - 1] as StoreComputer;
  await world.run(2_000);
  for (const { member } of computers) member?.transferLeadership(memberIdOf(leader));
  await world.run(world.nowMs + 1_000);
  expect(computerOf(leader).member?.leads).toBe(true);
  network.cut(paths);
  const takeRoom = (): void => {
    computerOf(full).disk.full = true;
    world.after(TAKE_ROOM_MS, takeRoom);
  };
  takeRoom();
  return { world, clients, computerOf };
}

const chained = CHAIN.flatMap((from, place) =>
  CHAIN.filter((_, other) => Math.abs(other - place) > 1).map((to): Path => [from, to]),
);

it.each([
  [5, "needs the full disk for its quorum"],
  [3, "has the full disk, and no link to the only better candidate"],
])("a leader (%i) that %s hands over to a member that reaches a quorum with free space", async (leader) => {
  const { world, clients, computerOf } = await cluster(leader, 3, chained);
  await world.run(world.nowMs + 30_000, () => computerOf(4).member?.leads === true);
  expect(computerOf(4).member?.leads).toBe(true);
  const sinceMs = world.nowMs;
  await world.run(world.nowMs + 5_000);
  expect(computerOf(4).member?.leads).toBe(true);
  expect(clients.newestAcknowledgedMs).toBeGreaterThan(sinceMs);
});

it("a leader whose quorum needs a full disk stays if there is no better candidate: it rejects growing writes and accepts deletes", async () => {
  const apart = [1, 2].flatMap((gone) =>
    [3, 4, 5].flatMap((left): Path[] => [
      [gone, left],
      [left, gone],
    ]),
  );
  const { world, computerOf } = await cluster(5, 3, apart);
  const leading = (): StoreMember | null | undefined =>
    [3, 4, 5].map((number) => computerOf(number).member).find((member) => member?.leads);
  const ask = async (command: Uint8Array): Promise<string> => {
    let result = "nothing";
    leading()?.writes.submit(
      command,
      (outcome) => (result = outcome instanceof SynodError ? outcome.code : outcome.type),
    );
    await world.run(world.nowMs + 500);
    return result;
  };
  // Most clients wait for the members that are cut off, so they alone would not fill the disk in time.
  for (let writes = 0; computerOf(3).member?.diskFull !== true; writes++) {
    expect(writes).toBeLessThan(100);
    await ask(put("k", "v".repeat(10_000)));
  }
  await world.run(world.nowMs + 3_000);
  const leader = leading();
  const { ballot } = leader?.core.status() ?? {};
  for (let second = 0; second < 30; second++) {
    expect([await ask(put("k", "v")), await ask(del("k"))]).toEqual(["SYNOD_ERR_NO_SPACE", "deleted"]);
  }
  expect(leader?.core.status()).toMatchObject({ role: "leader", ballot });
});
