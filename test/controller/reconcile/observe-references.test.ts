import { expect, it } from "vitest";
import { observeReferences } from "../../../src/controller/reconcile/observe-references.ts";
import { resource } from "../plan/resource.ts";

it("reports a client's connect ConfigMap that the controller could not fill", async () => {
  const cluster = resource({ security: { access: [{ namespace: "shop", may: "read" }] } });
  const missingWith = (data: object) =>
    observeReferences({ get: async () => ({ data }) } as never, cluster, { statefulSet: null, claims: [] });
  expect(await missingWith({ theirs: "1" })).toMatchObject([{ message: expect.stringContaining("namespace shop") }]);
  expect(await missingWith({ audience: "synod.dev/demo" })).toEqual([]);
});
