import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { planHeap, planMemory } from "../../../src/engine/member/memory-plan.ts";
import { allowedBytes } from "../../../src/server/process/process-memory.ts";
import { DEFAULT_LIMITS } from "../../../src/paxos/interface.ts";

const MIB = 1024 * 1024;

describe("the division of a member's memory", () => {
  it("gives the quotas that docs/explanation/memory.md names", () => {
    expect([512, 768].map((mib) => planMemory(mib * MIB, Infinity).quotaBytes / MIB)).toEqual([144, 304]);
  });

  it("never allocates more than the process may use", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 192, max: 2 ** 20 }), fc.integer({ min: 64, max: 8_192 }), (mib, heapMib) => {
        const plan = planMemory(mib * MIB, heapMib * MIB);
        const { quotaBytes, aheadBytes, writesBytes, clientsBytes } = plan;
        expect(quotaBytes + DEFAULT_LIMITS.maxChosenBytes + aheadBytes + writesBytes).toBeLessThan((mib - 96) * MIB);
        expect(quotaBytes + DEFAULT_LIMITS.maxChosenBytes + aheadBytes + clientsBytes).toBeLessThan((mib - 120) * MIB);
        expect(quotaBytes).toBeLessThanOrEqual(heapMib * MIB);
        for (const bytes of Object.values(plan)) expect(Number.isSafeInteger(bytes) && bytes >= 4 * MIB).toBe(true);
      }),
    );
  });

  it("plans a heap that never lowers the quota, and that fits in the process", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 192, max: 2 ** 20 }), (mib) => {
        const { youngBytes, firstOldBytes, oldBytes } = planHeap(mib * MIB);
        expect(planMemory(mib * MIB, oldBytes)).toEqual(planMemory(mib * MIB, Infinity));
        expect(firstOldBytes).toBeLessThan(oldBytes);
        expect(oldBytes + 3 * youngBytes).toBeLessThan(mib * MIB * 0.7);
      }),
    );
  });

  it("starts from the container's limit, or from the machine's memory if there is none", () => {
    expect(allowedBytes(512 * MIB, 8_192 * MIB)).toBe(512 * MIB);
    expect(allowedBytes(2 ** 64, 8_192 * MIB)).toBe(8_192 * MIB);
    expect(allowedBytes(0, 8_192 * MIB)).toBe(8_192 * MIB);
  });
});
