import { describe, expect, it } from "vitest";
import type { Observed, ObservedPod } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import {
  blank,
  condition,
  configuration,
  member,
  NOW_MS,
  observe,
  planned,
  pod,
  voter,
  SECURITY,
} from "./observation.ts";

describe("the key", () => {
  const secret = { uid: "s", current: "k1", previous: null, madeMs: 0, rotatedAt: null };
  const rotating = { ...secret, current: "k2", previous: "k1" };
  const sending = (...keys: readonly (readonly string[])[]) =>
    keys.map((known, ordinal) => member(ordinal, { keys: known }));

  it("is recreated when its Secret is lost, before any call to a member and without restarting pods", () => {
    expect(
      planned(
        observe(
          {},
          {
            secret: null,
            members: [member(0), member(1), blank(2)],
            configuration: configuration([voter(0), voter(1), voter(2, { live: false })]),
          },
        ),
      ),
    ).toEqual(["createKey"]);
  });

  it("is rotated once for each request", () => {
    const spec = { security: { keyRotatedAt: "monday" } };
    expect(planned(observe({ spec }, { secret }))).toEqual(["rotateKey monday"]);
    expect(planned(observe({ spec }, { secret: { ...secret, rotatedAt: "monday" } }))).toEqual([]);
    expect(
      planned(observe({ spec }, { secret: rotating, members: sending(["k1"], ["k1"], ["k1"]) })).filter(
        (action) => !action.startsWith("announceKey"),
      ),
    ).toEqual([]);
    expect(plan(observe({ spec }, { secret: { ...secret, rotatedAt: "monday" } })).status?.keyRotatedAt).toBe("monday");
  });

  it.each<[string, Partial<Observed>, string[]]>([
    [
      "is dropped once every member uses the new key",
      { members: sending(["k2", "k1"], ["k2"], ["k2", "k1"]) },
      ["dropPreviousKey"],
    ],
    ["is kept while a member uses it", { members: sending(["k2"], ["k1"], ["k2"]) }, []],
    [
      "is kept while a member accepts the new key but still uses the old one",
      { members: sending(["k2"], ["k1", "k2"], ["k2"]) },
      [],
    ],
    ["is kept while a member does not answer", { members: sending(["k2"], ["k2"]) }, []],
    ["is kept while a pod is missing", { members: sending(["k2"], ["k2"]), pods: [pod(0), pod(1)] }, []],
    [
      "is kept while a pod terminates",
      { members: sending(["k2"], ["k2"], ["k2"]), pods: [pod(0), pod(1), pod(2, { terminating: true })] },
      [],
    ],
    [
      "is kept while a configured member has no pod",
      {
        members: sending(["k2"], ["k2"], ["k2"]),
        configuration: configuration([voter(0), voter(1), voter(2), voter(3)]),
      },
      [],
    ],
  ])("when replaced %s", (_, changes, expected) => {
    expect(
      planned(observe({}, { secret: rotating, ...changes })).filter((action) => action === "dropPreviousKey"),
    ).toEqual(expected);
  });

  it.each<[string, Partial<ObservedPod>, string[]]>([
    ["at once", {}, ["announceKey demo-1 k2"]],
    ["not again within 15 s", { announced: { key: "k2", atMs: NOW_MS - 14_999 } }, []],
    ["again after 15 s", { announced: { key: "k2", atMs: NOW_MS - 15_000 } }, ["announceKey demo-1 k2"]],
    [
      "at once, if an earlier key was requested before",
      { announced: { key: "k1", atMs: NOW_MS } },
      ["announceKey demo-1 k2"],
    ],
  ])("is requested from the kubelets of members that lack it: %s", (_, changes, expected) => {
    const pods = [pod(0), pod(1, changes), pod(2)];
    for (const previous of ["k1", null]) {
      const observed = observe(
        {},
        { secret: { ...rotating, previous }, pods, members: sending(["k2", "k1"], ["k1"], ["k2"]) },
      );
      expect(planned(observed)).toEqual(expected);
      expect(condition(observed, "Reconciling")).toBe("True InProgress");
    }
  });

  it("blocks membership changes but not requests if it was lost completely, until all members have the new one", () => {
    const { status } = plan(
      observe({}, { secret: { ...rotating, previous: null }, members: sending(["k2"], ["k1"], ["k1"]) }),
    );
    const progressing = status?.conditions?.find(({ type }) => type === "Reconciling");
    expect(progressing?.message).toMatch(
      /demo-1, demo-2 .* the Secret demo-key\. .*membership cannot change.*still serves requests/,
    );
    expect(status?.conditions?.find(({ type }) => type === "Ready")?.status).toBe("True");
  });
});

describe("certificates and access rules", () => {
  const reporting = (changes: object) =>
    observe({}, { members: [member(0), member(1, { security: { ...SECURITY, ...changes } }), member(2)] });

  it("are announced to a pod whose member has older ones", () => {
    expect(planned(reporting({ access: "a0" }))).toEqual(["announceKey demo-1 a1-t1-c1"]);
    expect(condition(reporting({ access: "a0" }), "Reconciling")).toBe("True InProgress");
    expect(planned(reporting({}))).toEqual([]);
  });

  it("are not secure while one member has an etcd port without TLS", () => {
    const members = ["https", "http", "https"].map((scheme, at) => member(at, { etcd: `${scheme}://demo:2379` }));
    expect(condition(observe({}, { members }), "Secure")).toBe("False PlainClientsAccepted");
  });

  it.each([
    [{ clients: "Accept" }, "PlainClientsAccepted"],
    [{ certificateExpiresMs: 1 }, "CredentialsUnusable"],
    [{ problems: ["tls.pem is corrupt."] }, "CredentialsUnusable"],
  ])("are not secure if one member reports %j", (changes, reason) => {
    expect(condition(reporting(changes), "Secure")).toBe(`False ${reason}`);
  });
});
