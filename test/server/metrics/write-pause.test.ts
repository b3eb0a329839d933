import { expect, it } from "vitest";
import { WritePause } from "../../../src/server/metrics/write-pause.ts";

it.each([
  ["is zero without writes", "", 5_000, 0],
  ["leaves out idle time", "write@0 ok@5 write@900 ok@903", 1_000, 5],
  ["ends with any write that succeeds", "write@0 write@10 ok@300 ok@400", 1_000, 300],
  ["grows while a write waits", "write@100", 1_000, 900],
  ["spans failures and their retries", "write@0 fail@5000 write@5500 ok@7000", 8_000, 7_000],
  ["ends when the clients give up", "write@0 fail@5000 write@20000 ok@20005", 21_000, 5_000],
  ["stays for 30 s", "write@0 ok@900", 30_900, 900],
  ["is forgotten later", "write@0 ok@900", 31_000, 0],
  ["does not come back with later writes", "write@0 ok@900 write@31000 ok@31002", 31_500, 2],
])("the pause of writes %s", (_, steps, nowMs, expectedMs) => {
  const pause = new WritePause();
  for (const [, step, atMs] of steps.matchAll(/(\w+)@(\d+)/g)) {
    if (step === "write") pause.began(Number(atMs));
    else pause.ended(Number(atMs), step === "ok");
  }
  expect(pause.longestMs(nowMs)).toBe(expectedMs);
});
