import { expect, it } from "vitest";
import { memberAddress } from "../../../src/controller/resource/names.ts";
import { explainLostVoters } from "../../../src/engine/cluster/lost-voters.ts";
import { resource } from "../../controller/plan/resource.ts";

function adviceFor(addressOf: (ordinal: number) => string): string | null {
  const voters = [0, 1, 2].map((ordinal) => ({ id: `${ordinal}`, name: `m${ordinal}`, address: addressOf(ordinal) }));
  return explainLostVoters({ id: "0", configuration: { voters }, peers: [] } as never);
}

it.each(["demo", "shop-2-members"])("the PaxosCluster %s without a majority gets advice for Kubernetes", (name) => {
  const cluster = resource();
  const metadata = { ...cluster.metadata, name, namespace: "prod" };
  const advice = adviceFor((ordinal) => memberAddress({ ...cluster, metadata }, ordinal));
  expect(advice?.match(/(?<=`)\w[^`]+(?=`)/g)).toEqual([
    `kubectl describe synod ${name} -n prod`,
    `synod recover --kubernetes ${name} -n prod`,
  ]);
});

it.each(["10.0.0.N:7400", "etcd-N.etcd-headless.prod.svc.cluster.local:2380"])(
  "members at %s have no controller, so they are told how to move",
  (address) => expect(adviceFor((ordinal) => address.replace("N", `${ordinal}`))).toContain("`synod member move`"),
);

it("does not advise a recovery on Kubernetes while a majority runs and refuses the links", () => {
  const voters = [0, 1, 2].map((ordinal) => ({
    id: `${ordinal}`,
    name: `m${ordinal}`,
    address: memberAddress(resource(), ordinal),
  }));
  const peers = voters.slice(1).map((voter) => ({ ...voter, link: "down", refused: "wrong key" }) as const);
  const advice = explainLostVoters({ id: "0", configuration: { voters, learners: [] }, peers });
  expect(advice).toMatch(/refused: wrong key.*kubectl describe/);
  expect(advice).not.toContain("recover");
});
