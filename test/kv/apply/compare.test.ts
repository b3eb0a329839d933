import { expect, it } from "vitest";
import { sideBySide } from "../../../src/kv/apply/compare.ts";

it("a comparison that fails closes both lists", async () => {
  const closed: string[] = [];
  async function* keys(name: string) {
    try {
      yield { key: Buffer.from(name) };
      return { revision: 1 };
    } finally {
      closed.push(name);
    }
  }
  await expect(sideBySide(keys("a"), keys("b"), () => Promise.reject(new Error("no")))).rejects.toThrow("no");
  expect(closed).toEqual(["a", "b"]);
});
