import { expect, it, onTestFinished } from "vitest";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { SynodClient } from "../../src/client/client.ts";
import { startApi } from "../server/http/fixture.ts";
import { ManualClock } from "../support/manual-clock.ts";

it.for([
  [1_000, 850, "SYNOD_ERR_OUTCOME_UNKNOWN"],
  [1_000, 950, "SYNOD_ERR_NO_SPACE"],
  [20_000, 18_900, "SYNOD_ERR_OUTCOME_UNKNOWN"],
  [20_000, 19_100, "SYNOD_ERR_NO_SPACE"],
] as const)("a refused write of %i ms whose retry is due after %i ms and gets no answer ends with %s", async (row) => {
  const [timeoutMs, dueMs, code] = row;
  const { endpoint, service } = await startApi();
  const clock = new ManualClock();
  const client = new SynodClient({ endpoints: [endpoint], clock });
  onTestFinished(() => client.close());
  await client.put("a", "");
  const next = service.requests + 1;
  service.refuse = (request) => (request === next ? new SynodError("SYNOD_ERR_NO_SPACE") : null);
  const ended = client.put("b", "", { timeoutMs }).catch((error: unknown) => error);
  // The read is answered after the refusal, so the retry is then scheduled.
  await client.get("a");
  clock.freeze(dueMs);
  clock.advance(0);
  clock.advance(timeoutMs - dueMs);
  expect(await ended).toMatchObject({ code });
});
