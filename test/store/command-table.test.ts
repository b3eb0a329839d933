import { describe, expect, test } from "vitest";
import { COMMANDS, isClientCommand, isSafeToRetry } from "../../src/store/command-table.ts";
import { growsState } from "../../src/store/commands-that-grow.ts";
import { encodeCommand } from "../../src/store/commands.ts";
import { END, HEADER } from "../../src/engine/state/snapshot-format.ts";
import { STORE } from "../../src/store/store-state.ts";
import { del, inSession, put, withKey, TIME_BALLOT } from "./helpers.ts";

describe("the table of commands", () => {
  test("has unique codes and results", () => {
    const rows = Object.values(COMMANDS);
    expect(new Set(rows.map(({ code }) => code)).size).toBe(rows.length);
    expect(new Set(rows.map(({ result }) => result)).size).toBe(rows.length);
  });

  test.each([
    ["a put", put("a", "1"), { grows: true, retry: false, client: true }],
    ["a put with an idempotency key", put("a", "1", withKey("k")), { grows: true, retry: true, client: true }],
    ["a delete in a session", del("a", inSession(1, 1)), { grows: false, retry: true, client: true }],
    ["openSession", encodeCommand({ type: "openSession" }), { grows: true, retry: false, client: true }],
    ["closeSession", encodeCommand({ type: "closeSession", session: 1 }), { grows: false, retry: false, client: true }],
    [
      "advanceTime",
      encodeCommand({ type: "advanceTime", timeMs: 1, ballot: TIME_BALLOT }),
      { grows: false, retry: false, client: false },
    ],
    ["an unknown command", Uint8Array.of(99, 1), { grows: false, retry: false, client: false }],
    ["an empty command", new Uint8Array(0), { grows: false, retry: false, client: false }],
  ])("knows the traits of %s", (_name, command, { grows, retry, client }) => {
    expect(growsState(command)).toBe(grows);
    expect(isSafeToRetry(command)).toBe(retry);
    expect(isClientCommand(command)).toBe(client);
  });
});

test("each table has its own kind of record in a snapshot", () => {
  const { tables } = STORE.create();
  const kinds = [HEADER, END, ...tables.map(({ recordKind }) => recordKind)];
  expect(new Set(kinds).size).toBe(kinds.length);
});
