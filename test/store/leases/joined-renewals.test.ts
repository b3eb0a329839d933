import { describe, expect, it } from "vitest";
import { decodeCommand, encodeCommand } from "../../../src/store/commands.ts";
import type { LeaseId } from "../../../src/store/records.ts";
import { refused, type StoreResult } from "../../../src/store/results.ts";
import { put } from "../helpers.ts";
import { WriteWorld } from "../../engine/member/writes/write-world.ts";
import { COMMANDS } from "../../../src/store/command-table.ts";
import { joinRenewals } from "../../../src/store/leases/joined-renewals.ts";
import { separateResults } from "../../../src/store/results.ts";
import { StoreState } from "../../../src/store/store-state.ts";

const renew = (id: LeaseId): Uint8Array => encodeCommand({ type: "renewLease", id });
const renewed = (id: LeaseId): StoreResult => ({ type: "leaseRenewed", id, ttlMs: 10_000 });

function leading(batchCommands = 100): WriteWorld {
  const world = new WriteWorld({ batchCommands });
  world.leads = true;
  return world;
}

/** The commands of each proposal, without the timestamp and log time. */
const sent = ({ sent: batches }: WriteWorld): unknown[][] =>
  batches.map(({ commands }) =>
    commands.map(decodeCommand).filter(({ type }) => type !== "timestamp" && type !== "advanceTime"),
  );

describe("the renewals of one turn", () => {
  it("share one command, which comes after the other writes", () => {
    const world = leading();
    for (const command of [renew(7n), put("a", "1"), renew(-9n)]) world.submit(command);
    world.router.route();
    expect(sent(world)).toEqual([[expect.objectContaining({ type: "put" }), { type: "renewLeases", ids: [7n, -9n] }]]);
  });

  it("are answered each with its own result, as are the writes next to them", () => {
    const world = leading();
    const answers = [renew(7n), put("a", "1"), renew(8n), renew(9n), put("b", "1")].map((each) => world.submit(each));
    world.router.route();
    const results = [renewed(7n), refused("SYNOD_ERR_NO_SUCH_LEASE"), renewed(9n)];
    world.applied(world.lastId, [
      { type: "timeAdvanced" },
      { type: "written", revision: 2 },
      { type: "written", revision: 3 },
      { type: "leasesRenewed", results },
    ]);
    expect(answers).toEqual([
      [renewed(7n)],
      [{ type: "written", revision: 2 }],
      [refused("SYNOD_ERR_NO_SUCH_LEASE")],
      [renewed(9n)],
      [{ type: "written", revision: 3 }],
    ]);
  });

  it("are divided into commands of limited size", () => {
    const world = leading(2);
    for (const id of [1n, 2n, 3n]) world.submit(renew(id));
    world.router.route();
    expect(sent(world)).toEqual([[{ type: "renewLeases", ids: [1n, 2n] }], [{ type: "renewLease", id: 3n }]]);
  });

  it("are proposed again, individually, when it is not known whether they were executed", () => {
    const world = leading();
    const answers = [1n, 2n].map((id) => world.submit(renew(id)));
    world.router.route();
    world.router.failed(world.lastId, "unknown");
    const late = world.submit(renew(3n));
    world.router.route();
    expect(sent(world)[1]).toEqual([{ type: "renewLeases", ids: [1n, 2n, 3n] }]);
    const results = [renewed(1n), renewed(2n), renewed(3n)];
    world.applied(world.lastId, [{ type: "timeAdvanced" }, { type: "leasesRenewed", results }]);
    expect([...answers, late]).toEqual(results.map((result) => [result]));
  });

  it("are forwarded to the leader one by one", () => {
    const world = new WriteWorld();
    for (const id of [1n, 2n]) world.submit(renew(id));
    world.router.route();
    expect(sent(world)).toEqual([[1n, 2n].map((id) => ({ type: "renewLease", id }))]);
  });
});

const renewalWith = (idBytes: number) => ({
  command: Uint8Array.of(COMMANDS.renewLease.code, ...Buffer.alloc(idBytes, 1)),
});

it.each([0, 7, 8, 9, 16])("each renewal gets one result, also beside one whose id has %i bytes", (idBytes) => {
  const state = new StoreState();
  const { commands } = joinRenewals([renewalWith(8), renewalWith(idBytes), renewalWith(8)]);
  expect(separateResults(commands.flatMap((command) => state.begin(1, command) ?? []))).toHaveLength(3);
  expect(commands).toHaveLength(idBytes === 8 ? 1 : 2);
});
