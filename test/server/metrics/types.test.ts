import { Counter, Gauge, Histogram, Registry } from "prom-client";
import { expect, it, onTestFinished, vi } from "vitest";
import { etcdFamilies, exposedFamilies } from "../../../tools/reference/metric-families.ts";

it("every metric of a member, its etcd port and the controller is a counter, gauge or histogram of prom-client", async () => {
  const register = vi.spyOn(Registry.prototype, "registerMetric");
  onTestFinished(() => register.mockRestore());
  const families = [...(await exposedFamilies()), ...(await etcdFamilies())];
  const metrics = register.mock.calls.map(([metric]) => metric);
  expect(metrics).toEqual(expect.arrayContaining(families.map(({ name }) => expect.objectContaining({ name }))));
  expect(metrics.filter((metric) => ![Counter, Gauge, Histogram].some((type) => metric instanceof type))).toEqual([]);
});
