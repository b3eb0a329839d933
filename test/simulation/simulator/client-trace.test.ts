import { describe, expect, it } from "vitest";
import type { Operation } from "../../../src/simulation/linearizability/operation.ts";
import { clientTrace } from "../../../src/simulation/simulator/client-trace.ts";
import { traceEnd } from "../../../src/simulation/simulator/command/trace-end.ts";

const MS = 1_000_000;

function write(key: string, value: string, beginMs: number, endMs: number, revision: number): Operation {
  return {
    op: "write",
    key,
    value,
    outcome: "ok",
    result: { is: "written", revision },
    client: 1,
    member: "2",
    invokeNs: beginMs * MS,
    returnNs: endMs * MS,
  };
}

function read(key: string, beginMs: number, endMs: number): Operation {
  return {
    op: "read",
    key,
    outcome: "ok",
    result: { is: "absent" },
    client: 3,
    member: "1",
    invokeNs: beginMs * MS,
    returnNs: endMs * MS,
  };
}

describe("the clients' part of a trace", () => {
  it("shows the start and the end of each operation in order of time, with its result", () => {
    const [written, lost] = [write("k0", "v1", 10, 20, 4), read("k0", 15.5, 30)];
    const unknown: Operation = {
      op: "cas",
      key: "k0",
      value: "v2",
      prevRevision: 4,
      outcome: "unknown",
      code: "SYNOD_ERR_UNREACHABLE",
      client: 2,
      member: "3",
      invokeNs: 12 * MS,
      returnNs: 40 * MS,
    };
    expect(
      clientTrace({ key: "k0", reason: "", operations: [lost] }, [unknown, written, lost, write("k1", "x", 11, 12, 5)]),
    ).toEqual([
      "10.000 client 1 starts: write k0=v1",
      "12.000 client 2 starts: write k0=v2 if its revision is 4",
      "15.500 client 3 starts: read k0 <== here",
      "20.000 client 1 ends: write k0=v1: done at revision 4 (member 2, started at 10.000)",
      "30.000 client 3 ends: read k0: absent (member 1, started at 15.500) <== here",
      "40.000 client 2 ends: write k0=v2 if its revision is 4: outcome unknown, SYNOD_ERR_UNREACHABLE (member 3, started at 12.000)",
    ]);
  });

  it("is limited to the closest operations, and shortens long values", () => {
    const all = Array.from({ length: 500 }, (_, index) =>
      write("k0", "v".repeat(300), 10 * index, 10 * index + 5, index + 1),
    );
    const trace = clientTrace({ key: "k0", reason: "", operations: [all[250] as Operation] }, all);
    expect(trace).toHaveLength(40);
    expect(trace.every((line) => line.length < 150)).toBe(true);
    expect(Number.parseFloat(trace[0] as string)).toBeGreaterThan(2_300);
  });
});

describe("the end of a trace", () => {
  const trace = Array.from({ length: 100 }, (_, index) => `${index}.000 1 does something`);

  it("is its last lines if no client noticed the failure", () => {
    expect(traceEnd(trace, [])).toEqual(trace.slice(-30));
  });

  it("merges the operations of the clients with what the members did meanwhile", () => {
    expect(traceEnd(trace, ["9.500 client 1 begins", "11.500 client 1 ends"])).toEqual([
      "9.500 client 1 begins",
      "10.000 1 does something",
      "11.000 1 does something",
      "11.500 client 1 ends",
    ]);
  });
});
