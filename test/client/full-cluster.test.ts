import { expect, it, onTestFinished } from "vitest";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { SynodClient } from "../../src/client/client.ts";
import { startApi } from "../server/http/fixture.ts";
import { ManualClock } from "../support/manual-clock.ts";

/** A client with room for one call, whose write a full cluster has refused once. Its retry comes due after `dueMs`. */
async function refusedWrite(timeoutMs: number, dueMs: number) {
  const { endpoint, service } = await startApi();
  const clock = new ManualClock();
  const client = new SynodClient({ endpoints: [endpoint], clock, maxOutstanding: 1 });
  onTestFinished(() => client.close());
  await client.put("a", "stored");
  const next = service.requests + 1;
  service.refuse = (request) => (request === next ? new SynodError("SYNOD_ERR_NO_SPACE") : null);
  const ended = client.put("b", "", { timeoutMs }).catch((error: unknown) => error);
  // The pause before the first retry is the only timer that is this short.
  await expect.poll(() => clock.nextMs).toBeLessThanOrEqual(10);
  clock.freeze(dueMs);
  return { client, clock, ended };
}

it.for([
  [1_000, 850, "SYNOD_ERR_OUTCOME_UNKNOWN"],
  [1_000, 950, "SYNOD_ERR_NO_SPACE"],
  [20_000, 18_900, "SYNOD_ERR_OUTCOME_UNKNOWN"],
  [20_000, 19_100, "SYNOD_ERR_NO_SPACE"],
] as const)("a refused write of %i ms whose retry is due after %i ms and gets no answer ends with %s", async (row) => {
  const [timeoutMs, dueMs, code] = row;
  const { clock, ended } = await refusedWrite(timeoutMs, dueMs);
  clock.advance(timeoutMs - dueMs);
  expect(await ended).toMatchObject({ code });
});

it("a refused write that is too late for a retry leaves its place to other calls", async () => {
  const { client, clock } = await refusedWrite(1_000, 950);
  const read = client.get("a");
  clock.advance(0);
  expect(await read).toMatchObject({ value: "stored" });
});
