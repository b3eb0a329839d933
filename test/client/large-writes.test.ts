import { expect, it } from "vitest";
import { MAX_MESSAGE_BYTES } from "../../src/api/client-protocol.ts";
import type { SynodError } from "../../src/index.ts";
import { start } from "./start.ts";

it.each([
  ["fits a message only by itself", MAX_MESSAGE_BYTES - 1_000, true],
  ["fits no message", MAX_MESSAGE_BYTES, "SYNOD_ERR_TRANSACTION"],
])("a transaction that %s costs the other calls no connection", async (_, bytes, expected) => {
  const client = (await start()).connect({ timeoutMs: 4_000 });
  let breaks = 0;
  client.on("disconnected", () => (breaks += 1));
  const then = ["a", "b"].map((put) => ({ put, value: "x".repeat(bytes / 2) }));
  const [, outcome] = await Promise.all([
    client.put("before", "x".repeat(2_000)),
    client.transaction({ then }).then(
      ({ succeeded }) => succeeded,
      ({ code }: SynodError) => code,
    ),
    client.put("after", ""),
  ]);
  expect([outcome, breaks]).toEqual([expected, 0]);
});
