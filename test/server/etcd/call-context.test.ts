import { Socket } from "node:net";
import { expect, it } from "vitest";
import { Ledger } from "../../../src/base/ledger/ledger.ts";
import { CallContext } from "../../../src/server/etcd/call-context.ts";
import type { EtcdMember } from "../../../src/server/etcd/etcd-member.ts";
import type { Call } from "../../../src/server/grpc/call.ts";
import { ANONYMOUS } from "../../../src/state/users/caller.ts";
import { FakeService } from "../http/fake-service.ts";

it("a call with reserved memory stops waiting for its write when the client hangs up", async () => {
  const socket = new Socket();
  const call = { socket, account: new Ledger(2 ** 20).of(socket), metadata: () => undefined } as unknown as Call;
  const stalled = Object.assign(new FakeService(), { write: () => {} });
  const context = new CallContext({ host: {} } as EtcdMember, stalled, call);
  context.reserve(1_000);
  const written = context.write({ type: "openSession" }, ANONYMOUS);
  context.close();
  await expect(written).rejects.toThrow("context canceled");
});
