import { expect, it } from "vitest";
import {
  encodeEngineCommand,
  ENGINE_COMMANDS,
  loggedAtOf,
  timestampCommand,
  withEngineCommands,
} from "../../../src/engine/state/commands.ts";
import { StateRestorer } from "../../../src/engine/state/restorer.ts";
import { add, Counter, counterMachine } from "../counter.ts";

const machine = counterMachine();

it("ignores the time of a deposed leader, also after a snapshot", () => {
  const time = (timeMs: number, round: number) =>
    encodeEngineCommand({ type: "advanceTime", timeMs, ballot: new Uint8Array(23).fill(round) });
  const [state, restorer] = [machine.create(), new StateRestorer(machine)];
  state.apply(1, time(10, 2));
  for (const chunk of state.snapshot().chunks()) restorer.push(chunk);
  for (const each of [state, restorer.finish()]) {
    each.apply(2, time(99, 1));
    expect(each.logTimeMs).toBe(10);
  }
});

it.each([
  [5_000.9, 5_000],
  [999, 999],
  [-1, 0],
  [NaN, 0],
  [2 ** 60, Date.UTC(9999)],
])(
  "records a wall clock of %d as %d, also in a snapshot and a new cluster, and keeps log time",
  (wallMs, timestampMs) => {
    const [state, bootstrapped, restorer] = [machine.create(), machine.create(), new StateRestorer(machine)];
    state.apply(1, timestampCommand(1_000));
    state.apply(2, timestampCommand(wallMs));
    for (const chunk of state.snapshot().chunks()) restorer.push(chunk);
    bootstrapped.beginNewCluster(wallMs);
    for (const each of [state, restorer.finish(), bootstrapped])
      expect([each.loggedAtMs, each.logTimeMs]).toEqual([timestampMs, 0]);
    expect(loggedAtOf([timestampCommand(wallMs)])).toBe(timestampMs);
  },
);

it("finds no timestamp in an entry without one", () => {
  expect([[], [encodeEngineCommand({ type: "openSession" })]].map(loggedAtOf)).toEqual([null, null]);
});

it.each([0, 3])("knows the commands that only a leader makes, after a prefix of %i bytes", (length) => {
  const { isLeaderOnly } = withEngineCommands({ ...machine.commands, senderBytes: () => length });
  const found = Object.entries(ENGINE_COMMANDS).filter(([, { code }]) =>
    isLeaderOnly(Uint8Array.of(...new Uint8Array(length), code)),
  );
  expect(found.map(([type]) => type)).toEqual(["advanceTime", "upgradeStateVersion", "timestamp"]);
});

it("lets no confined sender close the session of another", () => {
  class Shared extends Counter {
    sendAsOtherOwner = (command: Uint8Array) => this.executeEngineCommand(command, { name: "eve", confined: true });
  }
  const state = new Shared(machine);
  state.apply(1, encodeEngineCommand({ type: "openSession" }));
  state.sendAsOtherOwner(encodeEngineCommand({ type: "closeSession", session: 1 }));
  expect(state.apply(2, add({ session: 1, sequence: 1, acknowledged: 0 }, 7))).toMatchObject({ total: 7 });
});
