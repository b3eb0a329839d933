// The procedures for pods, volumes, nodes and sizes. None of them may lose a write.
import { expect } from "vitest";
import { kubernetesCluster } from "../../harness/kubernetes/cluster/chosen.ts";
import { BOUND_MS, POLL, printed, setBucketKey, type Installation, untilArchived } from "./installation.ts";

const TUTORIAL = "docs/tutorials/kubernetes.md";
const NODES = "docs/how-to/nodes.md";
const OPERATIONS = "docs/how-to/operations.md";
export const MEMBERS = ["synod-0", "synod-1", "synod-2"];
const ARCHIVER = "-l synod.dev/role=archiver";
const HELPERS = "-l 'app.kubernetes.io/component in (controller,backup)'";
const MAX_UNARCHIVED_MS = 90_000;

export function memberOn({ cluster }: Installation, node: string): string {
  return cluster.pods.find(({ spec }) => spec?.nodeName === node)?.metadata?.name ?? expect.fail(`${node} is empty`);
}

/** Moves the controller and the archiver to a node. */
export async function gatherOn(installation: Installation, node: string): Promise<void> {
  const rest = [installation.home, ...installation.others].filter((each) => each !== node).join(" ");
  await installation.terminal.type(
    `trap 'kubectl uncordon ${rest}' EXIT; kubectl cordon ${rest}; kubectl delete pod ${HELPERS}`,
  );
  await installation.terminal.type(`kubectl wait --for=condition=Ready pod ${HELPERS} --timeout=120s`);
  await untilArchived(installation);
}

export async function withoutPower(
  installation: Installation,
  nodes: readonly string[],
  meanwhile: () => Promise<unknown>,
) {
  try {
    for (const node of nodes) await kubernetesCluster.stopNode(node);
    await meanwhile();
  } finally {
    for (const node of nodes) await kubernetesCluster.bootNode(node);
  }
  for (const state of ["create", "condition=Ready"])
    for (const node of nodes)
      await installation.terminal.type(`kubectl wait --for=${state} node/${node} --timeout=120s`);
}

export async function whileDrained(installation: Installation, meanwhile: () => Promise<unknown>): Promise<void> {
  const node = installation.random.pick(installation.others);
  const [drain = "", uncordon = ""] = [0, 1].map((block) =>
    printed(NODES, "Drain a node", { "worker-2": node }, block).trim(),
  );
  await installation.terminal
    .type(drain)
    .then(meanwhile)
    .finally(() => installation.terminal.type(uncordon));
}

/** Moves members until each has its own node, so that the next procedure can take one node away. */
export async function spreadMembers(installation: Installation): Promise<void> {
  const { cluster } = installation;
  for (const _ of MEMBERS) {
    const nodes = cluster.pods.map(({ spec }) => spec?.nodeName);
    const crowded = nodes.findIndex((node, ordinal) => nodes.indexOf(node) < ordinal);
    if (crowded === -1) return;
    await move(installation, `synod-${crowded}`);
    await cluster.untilFullStrength(BOUND_MS);
  }
  expect.fail("The members still share a node.");
}

const move = ({ terminal }: Installation, member: string) =>
  terminal.type(printed(NODES, "Move a member", { "synod-1": member }));
const scale = ({ terminal }: Installation, size: number) =>
  terminal.type(printed(OPERATIONS, "Scale", { "=5": `=${size}` }));

export const FAULTS = {
  "delete the leader's pod": ({ terminal }) =>
    terminal.type(printed(TUTORIAL, "Kill the leader of the cluster").replace(/.*--watch.*/, "")),
  "delete a pod by force": ({ terminal, random }) =>
    terminal.type(`kubectl delete pod ${random.pick(MEMBERS)} --force --grace-period=0`),
  "delete all pods": ({ terminal }) => terminal.type("kubectl delete pod --all"),
  "delete all pods by force": ({ terminal }) => terminal.type("kubectl delete pod --all --force --grace-period=0"),

  async "lose each disk in turn"({ terminal }) {
    for (const member of MEMBERS) await terminal.type(printed(TUTORIAL, "Lose a disk", { "synod-1": member }));
  },
  async "replace the first claim, and delete another pod"(installation) {
    await move(installation, "synod-0");
    await installation.terminal.type("kubectl delete pod synod-1");
  },

  "drain a node": (installation) => whileDrained(installation, () => untilArchived(installation)),
  async "lose the power of the archiver's node"(installation) {
    const node = installation.random.pick(installation.others);
    await gatherOn(installation, node);
    const startMs = performance.now();
    await withoutPower(installation, [node], async () => {
      await untilArchived(installation);
      process.stdout.write(`Archiving resumed after ${Math.round(performance.now() - startMs)} ms.\n`);
      expect(performance.now() - startMs).toBeLessThan(MAX_UNARCHIVED_MS);
    });
  },
  async "lose a node for good"(installation) {
    const node = installation.random.pick(installation.others);
    const steps: Record<string, string>[] = [{ "worker-2": node }, { "synod-1": memberOn(installation, node) }];
    await withoutPower(installation, [node], async () => {
      for (const [block, names] of steps.entries())
        await installation.terminal.type(printed(NODES, "A node is lost for good", names, block));
      await installation.cluster.untilFullStrength(BOUND_MS);
    });
  },

  "grow to five and back": (installation) => scale(installation, 5).then(() => scale(installation, 3)),
  "shrink to one and back": (installation) => scale(installation, 1).then(() => scale(installation, 3)),
  async "grow, and turn back halfway"(installation) {
    await installation.cluster.scale(5);
    await expect.poll(() => installation.cluster.resource.status?.members?.length).toBeGreaterThan(3);
    await scale(installation, 3);
  },
  async "stop and start"({ terminal, cluster }) {
    const [stop = "", ...start] = printed(OPERATIONS, "Stop and start").split("\n");
    await terminal.type(stop);
    await expect.poll(() => cluster.pods.length).toBe(0);
    await terminal.type(start.join("\n"));
  },

  async "change the bucket's key"(installation) {
    // Any change of a pod makes the kubelet deliver its files at once.
    const deliver = () => installation.terminal.type(`kubectl annotate --overwrite pod ${ARCHIVER} test=${Date.now()}`);
    await setBucketKey(installation, "revoked").then(deliver);
    await expect
      .poll(() => installation.cluster.condition("BackedUp")?.message, POLL)
      .toContain("SignatureDoesNotMatch");
    await setBucketKey(installation).then(deliver);
  },
} satisfies Record<string, (installation: Installation) => Promise<unknown>>;
