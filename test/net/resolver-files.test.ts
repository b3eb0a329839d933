import { expect, it } from "vitest";
import { fullNamesOf, listedAddressesOf } from "../../src/net/resolver-files.ts";

it.each([
  ["a", "search x y", ["a.x", "a.y", "a"]],
  ["a.b", "search x y", ["a.b", "a.b.x", "a.b.y"]],
  ["a.b", "search x\noptions edns0 ndots:2", ["a.b.x", "a.b"]],
  ["a.b.c", "search x\noptions ndots:2", ["a.b.c", "a.b.c.x"]],
  ["a.", "search x", ["a."]],
  ["a", "", ["a"]],
])("completes the name %s under %j", (host, settings, names) => {
  expect(fullNamesOf(host, settings)).toEqual(names);
});

it("finds a name in the hosts file, but not in its comments", () => {
  const hosts = "10.0.0.1\tb A\r\n# 10.0.0.2 a\n10.0.0.3 aa # a\n\n ::1 a";
  expect(listedAddressesOf("a", hosts)).toEqual(["10.0.0.1", "::1"]);
});
