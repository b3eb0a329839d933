import { peerCodec } from "../../../src/engine/member/peers/peer-codec.ts";
import { slot } from "../../../src/paxos/ids.ts";
import { scenarioConfiguration } from "../../../src/simulation/scenario/names.ts";
import { Computer, type ComputerOptions } from "../../../src/simulation/simulator/computer.ts";
import type { SafetyChecker } from "../../../src/simulation/simulator/safety-checker.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";
import type { StoreMember } from "../../../src/store/member/store-member.ts";
import { STORE } from "../../../src/store/store-state.ts";
import { type StoreComputer, storeProgram } from "../../../src/simulation/simulator/store-program.ts";

/** Links that lose nothing. */
export const LOSSLESS = { jitterMs: 0, loss: 0, repetition: 0, reordering: 0, lateness: 0 };

const DEFAULTS = {
  checker: new Proxy({}, { get: () => () => {} }) as SafetyChecker,
  limits: {},
  snapshotBytes: 64 * 1024 * 1024,
  syncMs: () => 0.5,
  callMs: () => 0,
  program: storeProgram(),
  codec: () => peerCodec(STORE),
  isRemembered: () => false,
};

type Options = Partial<ComputerOptions<StoreMember>> & Pick<ComputerOptions, "world" | "network" | "segmentBytes">;

/** Simulated computers with real members, without faults and checks. The last `learners` of them are learners. */
export function createComputers(size: number, options: Options, learners = 0): StoreComputer[] {
  const { voters: all } = scenarioConfiguration(size);
  const configuration = { voters: all.slice(0, size - learners), learners: all.slice(size - learners), removed: [] };
  const bootstrap = { cluster: "c".repeat(32), origin: bootstrappedAt(0), configuration, configurationSlot: slot(0) };
  return all.map((_, index) => new Computer(index + 1, 1, bootstrap, { ...DEFAULTS, ...options }));
}
