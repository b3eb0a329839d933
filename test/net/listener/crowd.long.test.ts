import { once } from "node:events";
import { Agent } from "node:https";
import { connect } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { atOnce, ChartMember } from "../../workloads/chart-member.ts";

/** The start of a TLS record whose rest never arrives. */
const HALF_HELLO = Uint8Array.of(0x16, 3, 1, 1, 0);

it("behind a crowd that hardly advances, another address waits less than 2 s, and open connections work", async () => {
  const member = await ChartMember.start();
  const client = member.client();
  await client.put("a", "1");
  const port = Number(new URL(member.url).port);
  const crowd = await atOnce(400, async (index) => {
    const socket = connect({ host: "127.0.0.1", port, localAddress: `127.0.1.${1 + (index % 20)}` });
    onTestFinished(() => void socket.destroy());
    await once(socket.on("error", () => {}).resume(), "connect");
    socket.write(HALF_HELLO);
    return socket;
  });
  // If nobody made room, the queue would stop waiting altogether.
  const trickle = setInterval(() => crowd.shift()?.destroy(), 500);
  onTestFinished(() => clearInterval(trickle));

  const startMs = performance.now();
  const probe = member.call("GET /healthz", undefined, new Agent({ localAddress: "127.0.0.2" }));
  expect(await Promise.race([probe, client.get("a")])).toMatchObject({ value: "1" });
  await probe;
  expect(performance.now() - startMs).toBeLessThan(2_000);
  expect(crowd.filter(({ closed }) => closed)).toEqual([]);
});
