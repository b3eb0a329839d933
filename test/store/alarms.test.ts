import { expect, it } from "vitest";
import { LIMITS } from "../../src/base/limits.ts";
import { ALARM_KINDS, type Alarm } from "../../src/store/alarms.ts";
import { encodeCommand } from "../../src/store/commands.ts";
import { ANONYMOUS, withEtcdPrincipal } from "../../src/store/etcd-users/etcd-principal.ts";
import { bytesOfSnapshot, Machine, put, restore } from "./helpers.ts";

const setAlarm = (kind: Alarm["kind"], raised: boolean, member = 0n): Uint8Array =>
  withEtcdPrincipal(ANONYMOUS, encodeCommand({ type: "setAlarm", alarm: { kind, member }, raised }));

function putInSession(sequence: number): Uint8Array {
  const retry = { kind: "session", session: 1, sequence, acknowledged: 0 } as const;
  const key = Uint8Array.of(1);
  return withEtcdPrincipal(ANONYMOUS, encodeCommand({ type: "put", key, value: key, prevRevision: null, retry }));
}

it.each(ALARM_KINDS)("a repeated write keeps its first result when %s comes or goes", (kind) => {
  const machine = new Machine();
  machine.openSession();
  const written = machine.apply(putInSession(1));
  machine.apply(setAlarm(kind, true));
  expect(machine.apply(putInSession(1))).toEqual(written);
  expect(machine.apply(putInSession(2)).type).toBe("refused");
  machine.apply(setAlarm(kind, false));
  expect(machine.apply(putInSession(2)).type).toBe("refused");
  expect(machine.apply(putInSession(3)).type).toBe("written");
});

it.each(ALARM_KINDS)("%s does not stop synod's own API", (kind) => {
  const machine = new Machine();
  machine.apply(setAlarm(kind, true));
  expect(machine.apply(put("a", "1")).type).toBe("written");
});

it("alarms are bounded, survive a snapshot, and do not pass to a new cluster", () => {
  const machine = new Machine();
  for (let member = 0n; member < LIMITS.alarms.value; member++) machine.apply(setAlarm("NOSPACE", true, -member));
  expect(machine.apply(setAlarm("CORRUPT", true))).toMatchObject({ code: "SYNOD_ERR_BUSY" });
  expect(machine.apply(setAlarm("NOSPACE", false))).toEqual({ type: "alarmSet", changed: true });
  const restored = restore(bytesOfSnapshot(machine.state.snapshot()));
  expect(restored.alarms).toHaveLength(LIMITS.alarms.value - 1);
  expect(restored.alarms).toEqual(machine.state.alarms);
  restored.beginNewCluster(0);
  expect(restored.alarms).toEqual([]);
});

const raiseFork = (id: string): Uint8Array =>
  encodeCommand({ type: "setForkAlarm", fork: { id, name: "one" }, raised: true });

it("the alarm about a fork survives a snapshot, and does not stop etcd's clients", () => {
  const machine = new Machine();
  machine.openSession();
  machine.apply(raiseFork("a"));
  expect(machine.apply(putInSession(1)).type).toBe("written");
  expect(restore(bytesOfSnapshot(machine.state.snapshot())).forks).toEqual([{ id: "a", name: "one" }]);
});

it("the alarms of etcd's clients take no room from those about forks", () => {
  const machine = new Machine();
  for (let member = 0n; member <= LIMITS.alarms.value; member++) {
    machine.apply(setAlarm("NOSPACE", true, member));
    machine.apply(raiseFork(String(member)));
  }
  const { alarms, forks } = restore(bytesOfSnapshot(machine.state.snapshot()));
  expect([alarms.length, forks.length]).toEqual([LIMITS.alarms.value, LIMITS.alarms.value]);
});
