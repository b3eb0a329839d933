import { expect, test } from "vitest";
import { encodeCommand, NO_RETRY } from "../../../src/store/commands.ts";
import { ALL_KEYS } from "../../../src/store/key-range.ts";
import { keyFromText, keyToText } from "../../../src/store/key.ts";
import { Machine, put } from "../helpers.ts";

test("each of many leases ends at its time, which the leader knows in advance", () => {
  const machine = new Machine();
  for (let id = 1; id <= 30; id++) machine.grant(BigInt(id), 10_000 + 1_000 * ((id * 7) % 30));
  for (let ended = 0; ended < 30; ended++) {
    const endMs = 10_000 + 1_000 * ended;
    expect(machine.state.nextDeadlineMs()).toBe(endMs);
    machine.advanceTo(endMs);
    expect(machine.state.counts.leases).toBe(30 - ended);
    machine.advanceTo(endMs + 1);
    expect(machine.state.counts.leases).toBe(29 - ended);
  }
  expect(machine.state.nextDeadlineMs()).toBe(Infinity);
});

test("a lease lists its keys across pages and after any key, and a transaction can read only leased keys", () => {
  const machine = new Machine();
  machine.grant(7n);
  machine.apply(put("plain", ""));
  const keys = Array.from({ length: 2_100 }, (_, index) => String(1_000 + index));
  for (const key of keys) machine.run({ then: [{ put: key, value: "", lease: 7n }] });
  const listed = machine.state.answer({ type: "lease", id: 7n, keys: true, after: keyFromText("1004") });
  expect(listed.type === "lease" && listed.keys.map(keyToText)).toEqual(keys.slice(5));
  const read = { type: "range", ...ALL_KEYS, revision: 0, limit: 1, leasedOnly: true } as const;
  const transaction = { compares: [], success: [read], failure: [] };
  expect(machine.apply(encodeCommand({ type: "transaction", transaction, retry: NO_RETRY }))).toMatchObject({
    results: [{ count: keys.length }],
  });
});
