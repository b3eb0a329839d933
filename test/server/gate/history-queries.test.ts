import { expect, it } from "vitest";
import { authorizeQuery } from "../../../src/server/gate/authorize.ts";
import { Permissions } from "../../../src/server/gate/permissions.ts";
import { keysWithPrefix } from "../../../src/store/key-range.ts";
import type { Query } from "../../../src/store/queries.ts";

it.each<[string, (name: Uint8Array) => Query]>([
  ["history", (name) => ({ type: "history", ...keysWithPrefix(name), timeMs: 0 })],
  ["deletion", (key) => ({ type: "deletion", key, revision: 0 })],
  ["size", (prefix) => ({ type: "size", prefix })],
])("the query %s needs the permission to read its keys", (_, queryOf) => {
  const team = new Permissions([{ prefix: "team/", may: "read" }]);
  const isAllowed = (name: string): boolean => authorizeQuery(team, queryOf(Buffer.from(name))) === null;
  expect(["team/a", "other/a", "team"].map(isAllowed)).toEqual([true, false, false]);
});
