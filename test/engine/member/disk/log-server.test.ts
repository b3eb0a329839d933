import { expect, it } from "vitest";
import { MemberStatus } from "../../../../src/engine/member/status.ts";
import { LogServer } from "../../../../src/engine/member/disk/log-server.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import type { LogRead, Input } from "../../../../src/paxos/interface.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { ballot, commands } from "../../../paxos/lone-core.ts";
import { fake } from "../fake.ts";

const CATCH_UP: LogRead = {
  peer: memberIdOf(2),
  request: { type: "catchUp", fromSlot: slot(1), gap: false },
  throughSlot: slot(9),
  maxBytes: 100,
};
const PREPARE: LogRead = { ...CATCH_UP, request: { type: "prepare", ballot: ballot(1, 2), fromSlot: slot(1) } };

function start() {
  const reads: PromiseWithResolvers<Uint8Array[]>[] = [];
  const ends: unknown[] = [];
  const readValues = (): Promise<Uint8Array[]> => {
    const read = Promise.withResolvers<Uint8Array[]>();
    reads.push(read);
    return read.promise;
  };
  const step = (input: Input): unknown => input.type === "logRead" && ends.push(input.read);
  const context = { status: new MemberStatus(), step, parts: { storage: { readValues }, observer: {} } };
  const server = new LogServer(
    fake(() => context),
    (why) => ends.push(why),
  );
  return { server, context, reads, ends };
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

it("runs one read for each peer and type of request, and the next one after any outcome", async () => {
  const { server, reads, ends } = start();
  const all = [CATCH_UP, PREPARE, { ...CATCH_UP, peer: memberIdOf(3) }];
  for (const read of [...all, ...all]) server.serve(read);
  expect(reads).toHaveLength(3);
  reads[0]?.resolve([commands("a")]);
  reads[1]?.resolve([]);
  reads[2]?.reject("broken");
  await settled();
  expect(ends).toEqual([CATCH_UP, PREPARE, "broken"]);
  for (const read of all) server.serve(read);
  expect(reads).toHaveLength(6);
});

it("reports nothing after it has stopped", async () => {
  const { server, context, reads, ends } = start();
  for (const read of [CATCH_UP, PREPARE]) server.serve(read);
  context.status.stop();
  reads[0]?.resolve([commands("a")]);
  reads[1]?.reject("closed");
  await settled();
  expect(ends).toEqual([]);
});
