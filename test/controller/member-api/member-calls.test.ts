import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { ringOf } from "../../../src/controller/member-api/cluster-keys.ts";
import { MemberCalls } from "../../../src/controller/member-api/member-calls.ts";
import { keyText } from "../../security/cluster-key/keys.ts";
import { FakeMember } from "../../support/fake-member.ts";

const KEYS = { current: keyText(1), previous: null };

/** Stops the clock of all timeouts. The returned function fires those that are at most `ms` long. */
function holdTimeouts(): (ms: number) => void {
  const timeouts = new Map<AbortController, number>();
  const spy = vi.spyOn(AbortSignal, "timeout").mockImplementation((ms) => {
    const timeout = new AbortController();
    timeouts.set(timeout, ms);
    return timeout.signal;
  });
  onTestFinished(() => spy.mockRestore());
  return (elapsedMs) => {
    for (const [timeout, ms] of timeouts) if (ms <= elapsedMs) timeout.abort(new DOMException("", "TimeoutError"));
  };
}

it("gets the status of a member that is 300 ms away, which takes four round trips", async () => {
  const member = await FakeMember.start("x-0", "1".repeat(32));
  onTestFinished(() => member.close());
  member.keys = ringOf(KEYS);
  const elapse = holdTimeouts();
  // The member reads its files when the request has arrived.
  member.readFile = () => {
    elapse(4 * 300);
    return "";
  };
  expect(await new MemberCalls(KEYS).status(member.url)).toMatchObject({ name: "x-0" });
});

it("gives up on a frozen member after two seconds", async () => {
  const frozen = createServer((socket) => void socket.on("error", () => {}).resume()).listen(0, "127.0.0.1");
  onTestFinished(() => void frozen.close());
  await once(frozen, "listening");
  const elapse = holdTimeouts();
  frozen.on("connection", () => elapse(2_000));
  const status = new MemberCalls(KEYS).status(`http://127.0.0.1:${(frozen.address() as AddressInfo).port}`);
  await expect(status).rejects.toMatchObject({ code: "SYNOD_ERR_UNREACHABLE" });
});

it("refuses an answer that is far longer than any of a real member", async () => {
  const member = await FakeMember.start("x".repeat(1_000_000), "1".repeat(32));
  onTestFinished(() => member.close());
  member.keys = ringOf(KEYS);
  holdTimeouts();
  const calls = new MemberCalls(KEYS);
  for (const call of [() => calls.status(member.url), () => calls.changes(member.url).status()])
    await expect(call().then(() => "read")).rejects.toThrow("too long");
});
