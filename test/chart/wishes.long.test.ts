import { describe, expect, it } from "vitest";
import { HAS_HELM, render } from "./helm.ts";
import { partOf, WISHES } from "./wishes.ts";

describe.skipIf(!HAS_HELM)("the chart supports common customizations (needs helm)", () => {
  // test/e2e/chart.e2e.test.ts shows all of these objects to a real API server.
  it.each(WISHES.map((wish) => [wish.wish, wish] as const))("%s", (_, wish) => {
    const objects = render(wish);
    for (const [part, content] of Object.entries(wish.gives)) {
      const found = partOf(part, objects);
      expect([part, found.length > 0]).toEqual([part, true]);
      for (const object of found) expect(object).toMatchObject(content);
    }
  });
});
