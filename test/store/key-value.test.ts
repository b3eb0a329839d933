import { describe, expect, test } from "vitest";
import { encodeCommand } from "../../src/store/commands.ts";
import { keyFromText, keyToText } from "../../src/store/key.ts";
import { NO_LEASE } from "../../src/store/records.ts";
import { listKeys, del, Machine, put } from "./helpers.ts";

const text = (key: Uint8Array): string | null => keyToText(key);

describe("revisions", () => {
  test("the store's revision grows by one with each change, and keys record theirs", () => {
    const machine = new Machine();
    expect(machine.apply(put("a", "1"))).toEqual({ type: "written", revision: 2 });
    machine.apply(put("b", "1"));
    expect(machine.apply(put("a", "2"))).toEqual({ type: "written", revision: 4 });
    const record = { value: keyFromText("2"), createRevision: 2, modRevision: 4, version: 2, lease: NO_LEASE };
    expect(machine.state.get(keyFromText("a"))).toEqual(record);
  });

  test("a delete is a change, and a key that is written again afterwards starts at version 1", () => {
    const machine = new Machine();
    machine.apply(put("a", "1"));
    expect(machine.apply(del("a"))).toEqual({ type: "deleted", revision: 3, deleted: 1 });
    expect(machine.text("a")).toBeNull();
    machine.apply(put("a", "2"));
    expect(machine.state.get(keyFromText("a"))).toMatchObject({ createRevision: 4, modRevision: 4, version: 1 });
  });

  test("deleting a key that does not exist changes nothing", () => {
    const machine = new Machine();
    machine.apply(put("b", "1"));
    expect(machine.apply(del("a"))).toEqual({ type: "deleted", revision: 2, deleted: 0 });
    expect(machine.state.revision).toBe(2);
  });
});

describe("prevRevision", () => {
  test("0 writes only if the key does not exist, and the refusal has the key's revision", () => {
    const machine = new Machine();
    expect(machine.apply(put("a", "1", { prevRevision: 0 })).type).toBe("written");
    const refused = { type: "refused", code: "SYNOD_ERR_PRECONDITION", revision: 2 };
    expect(machine.apply(put("a", "2", { prevRevision: 0 }))).toEqual(refused);
    expect(machine.apply(del("a", { prevRevision: 0 }))).toEqual(refused);
    expect(machine.text("a")).toBe("1");
    expect(machine.state.revision).toBe(2);
  });

  test("a number writes only if it is the key's mod revision", () => {
    const machine = new Machine();
    machine.apply(put("a", "1"));
    expect(machine.apply(put("a", "2", { prevRevision: 2 }))).toEqual({ type: "written", revision: 3 });
    expect(machine.apply(put("a", "3", { prevRevision: 2 }))).toMatchObject({
      code: "SYNOD_ERR_PRECONDITION",
      revision: 3,
    });
    expect(machine.apply(del("a", { prevRevision: 3 }))).toEqual({ type: "deleted", revision: 4, deleted: 1 });
    expect(machine.apply(put("a", "4", { prevRevision: 3 }))).toMatchObject({
      code: "SYNOD_ERR_PRECONDITION",
      revision: 0,
    });
  });
});

describe("values", () => {
  test("are copied from the command", () => {
    const machine = new Machine();
    const command = put("a", "value");
    machine.apply(command);
    command.fill(0);
    expect(machine.text("a")).toBe("value");
  });

  test("do not change for a reader when the key is overwritten", () => {
    const machine = new Machine();
    machine.apply(put("a", "first"));
    const read = machine.state.get(keyFromText("a"));
    for (let index = 0; index < 5000; index++) machine.apply(put("a", `other ${index}`));
    expect(text(read?.value as Uint8Array)).toBe("first");
  });

  test("can be empty or large", () => {
    const machine = new Machine();
    const large = "x".repeat(1536 * 1024);
    machine.apply(put("empty", ""));
    machine.apply(put("large", large));
    expect(machine.text("empty")).toBe("");
    expect(machine.text("large")).toBe(large);
  });
});

describe("range", () => {
  const machine = new Machine();
  for (const key of ["b", "a/2", "a/1", "é", "a/10", "a"]) machine.apply(put(key, `value of ${key}`));
  const keys = (prefix: string, limit: number, after?: string): [(string | null)[], boolean] => {
    const page = listKeys(machine.state, prefix, limit, after);
    return [page.items.map((item) => text(item.key)), page.more];
  };

  test("lists keys in byte order", () => {
    expect(keys("", 10)).toEqual([["a", "a/1", "a/10", "a/2", "b", "é"], false]);
  });

  test("lists only keys with the prefix", () => {
    expect(keys("a/", 10)).toEqual([["a/1", "a/10", "a/2"], false]);
    expect(keys("c", 10)).toEqual([[], false]);
  });

  test("pages: says whether more keys follow, and continues after any key, existing or not", () => {
    expect(keys("a/", 2)).toEqual([["a/1", "a/10"], true]);
    expect(keys("a/", 3)).toEqual([["a/1", "a/10", "a/2"], false]);
    expect(keys("a/", 2, "a/10")).toEqual([["a/2"], false]);
    expect(keys("a/", 2, "a/11")).toEqual([["a/2"], false]);
    expect(keys("a/", 2, "A")).toEqual([["a/1", "a/10"], true]);
    expect(keys("a/", 2, "b")).toEqual([[], false]);
  });

  test("sorts keys that are not valid UTF-8 by their bytes", () => {
    const bytes = new Machine();
    for (const key of [[0xff], [0x80, 1], [0], [0x7f], [0x80]]) {
      const retry = { kind: "none" } as const;
      const fields = { key: Uint8Array.from(key), value: new Uint8Array(0), prevRevision: null, retry };
      bytes.apply(encodeCommand({ type: "put", ...fields }));
    }
    const { items } = listKeys(bytes.state);
    expect(items.map((item) => [...item.key])).toEqual([[0], [0x7f], [0x80], [0x80, 1], [0xff]]);
  });
});

describe("invalid commands", () => {
  test("are refused when they cannot be decoded, and change nothing except the checksum", () => {
    const machine = new Machine();
    for (const bytes of [new Uint8Array(0), Uint8Array.of(99), Uint8Array.of(1, 7), put("a", "1").subarray(0, 5)]) {
      const before = machine.state.checksum;
      expect(machine.apply(bytes)).toEqual({ type: "refused", code: "SYNOD_ERR_BAD_REQUEST", revision: 0 });
      expect(machine.state.checksum).not.toBe(before);
    }
    expect(machine.state.revision).toBe(1);
  });

  test("are refused when they exceed a limit", () => {
    const machine = new Machine();
    expect(machine.apply(put("k".repeat(8193), ""))).toMatchObject({ code: "SYNOD_ERR_KEY_LENGTH" });
    expect(machine.apply(put("", ""))).toMatchObject({ code: "SYNOD_ERR_KEY_LENGTH" });
    expect(machine.apply(put("k", "v".repeat(1536 * 1024 + 1)))).toMatchObject({ code: "SYNOD_ERR_VALUE_TOO_LARGE" });
    expect(machine.state.counts.keys).toBe(0);
  });
});

describe("slots", () => {
  test("must be applied in order", () => {
    const machine = new Machine();
    expect(machine.state.applySlot(5, [put("a", "1"), put("b", "1")]).map(({ type }) => type)).toEqual([
      "written",
      "written",
    ]);
    expect(machine.state.slot).toBe(5);
    expect(() => machine.state.applySlot(5, [put("a", "2")])).toThrow("in order");
    expect(() => machine.state.apply(4, put("a", "2"))).toThrow("in order");
  });
});

describe("log time", () => {
  test("never goes back", () => {
    const machine = new Machine();
    expect(machine.advanceTo(1000)).toEqual({ type: "timeAdvanced" });
    machine.advanceTo(500);
    expect(machine.state.logTimeMs).toBe(1000);
  });
});
