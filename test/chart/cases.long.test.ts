import { describe, expect, it } from "vitest";
import { HAS_HELM, render } from "./helm.ts";
import { partOf, CASES } from "./cases.ts";

describe.skipIf(!HAS_HELM)("the chart supports common customizations (needs helm)", () => {
  // test/e2e/chart.e2e.test.ts shows all of these objects to a real API server.
  it.each(CASES.map((one) => [one.name, one] as const))("%s", (_, one) => {
    const objects = render(one);
    for (const [part, content] of Object.entries(one.gives)) {
      const found = partOf(part, objects);
      expect([part, found.length > 0]).toEqual([part, true]);
      for (const object of found) expect(object).toMatchObject(content);
    }
  });
});
