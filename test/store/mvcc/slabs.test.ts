import * as fc from "fast-check";
import { expect, it } from "vitest";
import { Slabs } from "../../../src/store/mvcc/slabs.ts";

const SLAB_WORDS = 64;
const ADDRESSES = 256 * SLAB_WORDS;

// The largest quota is 12 GiB, and there are addresses for 16 GiB.
it("items of any size fill three quarters of the addresses, and never overlap", async () => {
  const fill = (lengths: readonly number[]): void => {
    const slabs = new Slabs(SLAB_WORDS, ADDRESSES);
    const items: Uint32Array[] = [];
    while (slabs.allocatedBytes < 3 * ADDRESSES) {
      const length = lengths[items.length % lengths.length] ?? 1;
      const at = slabs.allocate(length);
      const words = slabs.words[at >>> slabs.shift] as Uint32Array;
      const item = words.subarray(at % SLAB_WORDS, (at % SLAB_WORDS) + length);
      if (item.length !== length || item.some((word) => word !== 0)) throw new Error(`no room at ${at}`);
      item.fill(1);
      items.push(item);
    }
    expect(slabs.heldBytes).toBeGreaterThan(slabs.allocatedBytes / 3);
  };
  for (let length = 1; length <= 3 * SLAB_WORDS; length++) fill([length]);
  await fc.assert(fc.property(fc.array(fc.integer({ min: 1, max: 2 * SLAB_WORDS }), { minLength: 1 }), fill));
});
