import { describe, expect, it } from "vitest";
import { quantity } from "../../../src/controller/manifests/quantity.ts";
import { differences } from "../../../src/controller/manifests/subset.ts";

describe("a quantity", () => {
  it.each<[string | number, number | null]>([
    ["1", 1],
    [2, 2],
    ["1.5", 1.5],
    [".5", 0.5],
    ["100m", 0.1],
    ["700m", 0.7],
    ["1k", 1_000],
    ["1Ki", 1_024],
    ["1Gi", 2 ** 30],
    ["1e3", 1_000],
    ["2E", 2e18],
    ["5n", 5e-9],
    ["", null],
    ["Gi", null],
    ["1Zi", null],
    ["1 Gi", null],
    ["one", null],
  ])("%s is %s", (text, value) => {
    expect(quantity(text)).toBe(value);
  });
});

describe("a live object contains the desired one", () => {
  it.each<[string, unknown, unknown]>([
    ["with fields added by the API server", { a: 1 }, { a: 1, b: 2 }],
    ["in nested maps", { a: { b: { c: "x" } } }, { a: { b: { c: "x", d: 1 } } }],
    ["if the API server drops empty fields", { nodeSelector: {}, tolerations: [] }, {}],
    ["if no value is desired", { a: undefined, b: null }, { a: 1 }],
    [
      "with quantities in another notation",
      { requests: { cpu: "1000m", memory: "1024Mi" } },
      { requests: { cpu: "1", memory: "1Gi" } },
    ],
    [
      "in lists compared by position, with fields added to elements",
      { ports: [{ port: 1 }, { port: 2 }] },
      { ports: [{ port: 1, protocol: "TCP" }, { port: 2 }] },
    ],
    [
      "in lists compared by key, with elements of other managers",
      { containers: [{ name: "synod", image: "a" }] },
      { containers: [{ name: "proxy" }, { name: "synod", image: "a", tty: false }] },
    ],
    ["with additional owners", { ownerReferences: [{ uid: "1" }] }, { ownerReferences: [{ uid: "2" }, { uid: "1" }] }],
  ])("%s", (_, desired, live) => {
    expect(differences(desired, live).next().done).toBe(true);
  });

  it.each<[string, unknown, unknown]>([
    ["another value", { a: 1 }, { a: 2 }],
    ["a missing value", { a: 1 }, {}],
    ["a missing value instead of false", { a: false }, {}],
    ["text instead of a number", { a: 1 }, { a: "1" }],
    ["another quantity", { requests: { cpu: "1" } }, { requests: { cpu: "1001m" } }],
    ["a missing quantity", { limits: { cpu: "1" } }, { limits: {} }],
    ["the same amount in a field that is not a quantity", { value: "1000m" }, { value: "1" }],
    ["an additional list element", { drop: ["ALL"] }, { drop: ["ALL", "KILL"] }],
    ["a list in another order", { args: ["a", "b"] }, { args: ["b", "a"] }],
    ["a map instead of a list", { args: ["a"] }, { args: { 0: "a" } }],
    ["a keyed element with another value", { env: [{ name: "A", value: "1" }] }, { env: [{ name: "A", value: "2" }] }],
    ["an additional label in a selector", { selector: { app: "a" } }, { selector: { app: "a", shard: "1" } }],
    ["no live object", { a: 1 }, null],
  ])("but not with %s", (_, desired, live) => {
    expect(differences(desired, live).next().done).toBe(false);
  });
});
