import { Socket } from "node:net";
import { expect, it } from "vitest";
import { MemoryAccounting } from "../../src/net/memory-accounting/accounting.ts";
import { CallContext } from "../../src/etcd/call-context.ts";
import type { EtcdMember } from "../../src/etcd/etcd-member.ts";
import type { Call } from "../../src/net/grpc/call.ts";
import { ANONYMOUS } from "../../src/store/etcd-users/etcd-principal.ts";
import { FakeService } from "../server/http/fake-service.ts";

it("a call with reserved memory stops waiting for its write when the client hangs up", async () => {
  const socket = new Socket();
  const call = {
    socket,
    account: new MemoryAccounting(2 ** 20).of(socket),
    metadata: () => undefined,
  } as unknown as Call;
  const stalled = Object.assign(new FakeService(), { write: () => {} });
  const context = new CallContext({ host: {} } as EtcdMember, () => stalled, call);
  context.reserve(1_000);
  const written = context.write({ type: "openSession" }, ANONYMOUS);
  context.close();
  await expect(written).rejects.toThrow("context canceled");
});
