import { describe, expect, it } from "vitest";
import { claimOrdinalOf, ordinalOf } from "../../../src/controller/resource/names.ts";

describe("the volume claim data-orders-0", () => {
  it("belongs to the cluster orders", () => {
    expect(claimOrdinalOf("orders", "data-orders-0")).toBe(0);
  });

  it("does not belong to the cluster data-orders, although that one has a pod of this name", () => {
    expect(ordinalOf("data-orders", "data-orders-0")).toBe(0);
    expect(claimOrdinalOf("data-orders", "data-orders-0")).toBeNull();
  });
});
