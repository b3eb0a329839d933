// Links two members that also dial an absent one, then closes both. The process must then exit by itself.
import { Member, bytes, idOf, linked } from "./member.ts";

const [a, b] = [await Member.listening({ number: 1 }), await Member.listening({ number: 2 })];
for (const [one, other] of [
  [a, b],
  [b, a],
] as const) {
  one.addresses.set(other.hello.memberId, other.info.address);
  one.addresses.set(idOf(3), "127.0.0.1:1");
  one.transport.start();
  one.transport.setPeers([a.info, b.info, { id: idOf(3), name: "m3", address: "127.0.0.1:1" }]);
}
await linked(a, b);
process.stdout.write("linked\n");
a.transport.send(b.hello.memberId, bytes("x"), "urgent");
await Promise.all([a.stop(), b.stop()]);
const timers = process.getActiveResourcesInfo().filter((kind) => kind === "Timeout");
process.stdout.write(`closed with ${timers.length} timers\n`);
