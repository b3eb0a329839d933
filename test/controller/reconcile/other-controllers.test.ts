import { describe, expect, it } from "vitest";
import { OtherControllers } from "../../../src/controller/reconcile/other-controllers.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { resource } from "../plan/resource.ts";

interface Present {
  /** The namespace of its Lease. */
  readonly in: string;
  readonly manages?: string;
  readonly year?: number;
  readonly silentMs?: number;
}

describe("a controller for all namespaces, asked who manages a cluster in shop whose status names tools", () => {
  const clock = new ManualClock();
  const shop = { ...resource({}, { namespace: "shop" }), status: { controllerNamespace: "tools" } };
  const own: Present = { in: "operators", manages: "*", year: 2025 };
  const lease = ({ in: namespace, manages = namespace, year = 2020, silentMs = 0 }: Present): object => ({
    metadata: {
      namespace,
      name: "synod-controller",
      creationTimestamp: `${year}-01-01T00:00:00Z`,
      annotations: { "synod.dev/manages": manages },
    },
    spec: { renewTime: new Date(clock.wallMs() - silentMs).toISOString() },
  });
  const controllersAmong = (list: () => readonly Present[]): OtherControllers => {
    const client = { list: async () => ({ items: list().map(lease) as never[], resourceVersion: "1" }) };
    return new OtherControllers({ client, clock, own: { namespace: "operators", name: "synod-controller" } });
  };

  it.each<[string, readonly Present[], string | null]>([
    ["it does itself if it is alone", [], null],
    ["the controller of that namespace", [{ in: "shop", manages: "shop" }], "shop"],
    ["a controller of that namespace that runs elsewhere", [{ in: "tools", manages: "shop" }], "tools"],
    ["not the controller of another namespace", [{ in: "bank", manages: "bank" }], null],
    ["an older controller for all namespaces", [{ in: "tools", manages: "*", year: 2024 }], "tools"],
    ["not a newer controller for all namespaces", [{ in: "tools", manages: "*", year: 2026 }], null],
    [
      "the controller of that namespace, before an older one for all",
      [{ in: "tools", manages: "*" }, { in: "shop" }],
      "shop",
    ],
    ["not an impostor who claims the namespace", [{ in: "evil", manages: "shop" }], null],
    ["not an impostor who claims all namespaces", [{ in: "evil", manages: "*", year: 2000 }], null],
    ["not one that was renewed in the future", [{ in: "shop", silentMs: -3_600_000 }], null],
    ["one that restarts", [{ in: "shop", silentMs: 59_000 }], "shop"],
    ["not one that is gone", [{ in: "shop", silentMs: 60_000 }], null],
  ])("%s", async (_, others, manager) => {
    expect(await controllersAmong(() => [own, ...others]).managing(shop)).toBe(manager);
  });

  it("notices within 5 s that another controller was installed, and does not ask for each cluster", async () => {
    let reads = 0;
    const present = [own];
    const controllers = controllersAmong(() => (reads++, present));
    for (let cluster = 0; cluster < 10; cluster++) expect(await controllers.managing(shop)).toBeNull();
    expect(reads).toBe(1);
    present.push({ in: "shop" });
    clock.advance(5_000);
    expect(await controllers.managing(shop)).toBe("shop");
  });
});
