import { expect, it } from "vitest";
import { exposedFamilies } from "../../../tools/reference/metric-families.ts";

it("metrics follow Prometheus' conventions: counters end in _total, units are seconds and bytes", async () => {
  const ours = (await exposedFamilies()).filter(({ name }) => !/^(process|nodejs)_/.test(name));
  expect(ours).not.toEqual([]);
  for (const { name, type } of ours) {
    expect(name, name).toMatch(/^synod_[a-z]+(_[a-z]+)*$/);
    expect(name.endsWith("_total"), name).toBe(type === "counter");
    expect(name, name).not.toMatch(/_(ms|milliseconds|kb|mb|millis)(_|$)/);
  }
});
