import { mkdtemp, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { commandsOf, REPOSITORY } from "../examples/commands.ts";
import { FLAWLESS } from "../examples/witness.ts";
import { IMAGE } from "../harness/kubernetes/images.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { useNamespace } from "./support/use-namespace.ts";
import { until } from "../harness/kubernetes/until.ts";

const START_BOUND_MS = 120_000;
/** Longer than the TTL of every example. */
const TAKEOVER_BOUND_MS = 60_000;

/** One line of a pod's log. */
interface Line {
  readonly pod: string;
  readonly text: string;
}

describe("the examples, as their pages say", () => {
  const here = useNamespace("examples");
  let directory: string;

  beforeAll(async () => {
    const { place } = here();
    directory = await mkdtemp(join(tmpdir(), "synod-e2e-examples-"));
    const { cluster } = await Release.apply(place);
    await cluster.untilFullStrength(START_BOUND_MS);
  });
  afterAll(() => rm(directory, { recursive: true }));

  /** Applies an example with the image under test, and deletes it afterwards. */
  const withExample = async (name: string, body: () => Promise<void>, patches: object[] = []): Promise<void> => {
    const { place } = here();
    const path = join(directory, name);
    const kustomization = {
      resources: [relative(path, join(REPOSITORY, "examples", name))],
      images: [{ name: "synod", newTag: IMAGE.split(":")[1] }],
      patches,
    };
    await mkdir(path);
    await writeFile(join(path, "kustomization.yaml"), JSON.stringify(kustomization));
    await place.kubectl("apply", "-k", path);
    await body();
    await place.kubectl("delete", "-k", path, "--wait=false");
  };

  /** The output of the pods of an example. */
  const lines = async (label: string): Promise<readonly Line[]> => {
    const log = await here().place.kubectl("logs", "--prefix", "--tail=-1", "--all-containers", "-l", label);
    return [...log.matchAll(/^\[pod\/([^/]+)\/\S+\] (.*)$/gm)].map(([, pod = "", text = ""]) => ({ pod, text }));
  };

  /** Waits for a line that matches `isWanted`, and resolves with the latest one. */
  const untilPrinted = async (label: string, what: string, isWanted: (line: Line) => boolean): Promise<Line> => {
    let found: Line | undefined;
    await until(`a pod with ${label} prints ${what}`, START_BOUND_MS, async () => {
      found = (await lines(label)).findLast(isWanted);
      return found === undefined ? "it does not" : null;
    });
    return found as Line;
  };

  /** Sends a signal to all processes of a container, without any warning from Kubernetes. */
  const signal = (name: "KILL" | "STOP" | "CONT" | "USR2", pod: string, container = "main"): Promise<string> =>
    here().place.kubectl("exec", pod, "-c", container, "--", "sh", "-c", `kill -s ${name} -- -1`);

  /** Runs a command of an example's page. */
  const type = (command: string): Promise<string> => here().place.kubectl(...command.split(" ").slice(1));

  test.each([
    ["elect-a-leader", /leads with the token/, "main"],
    ["run-on-the-leader", /sends the invoices/, "main"],
    ["leader-sidecar", /sends the invoices/, "election"],
  ])("%s: another pod leads when the leader dies", (name, leads, container) =>
    withExample(name, async () => {
      const leader = await untilPrinted(`app=${name}`, "that it leads", ({ text }) => leads.test(text));
      await signal("KILL", leader.pod, container);
      await until("another pod leads", TAKEOVER_BOUND_MS, async () => {
        const others = (await lines(`app=${name}`)).filter(({ pod, text }) => pod !== leader.pod && leads.test(text));
        return others.length > 0 ? null : "nobody does";
      });
    }),
  );

  test("embedded: the count continues when the leader's pod is deleted, and after a rolling restart", async () => {
    const [secret = ""] = commandsOf("embedded").filter((command) => command.startsWith("kubectl create"));
    await type(secret.replace("$KEY", "5e".repeat(32)));
    await withExample("embedded", async () => {
      const { place } = here();
      const label = "app=embedded";
      const countIn = ({ text }: Line): number => Number(/leads and counts (\d+)/.exec(text)?.[1] ?? 0);
      const untilReady = () => place.kubectl("rollout", "status", "statefulset/embedded", "--timeout=120s");
      await untilReady();
      const first = await untilPrinted(label, "a count", (line) => countIn(line) > 0);
      await place.kubectl("delete", "pod", first.pod);
      const next = await untilPrinted(label, "a later count", (line) => line.pod !== first.pod && countIn(line) > 0);
      await place.kubectl("rollout", "restart", "statefulset/embedded");
      await untilReady();
      await untilPrinted(label, "a count after the restart", (line) => countIn(line) > 0);
      const counts = (await lines(label)).map(countIn).filter((count) => count > 0);
      expect(Math.min(...counts)).toBeGreaterThan(countIn(next));
    });
  });

  /** Runs the witness in a pod like those of the example, and resolves with its URL. */
  const startWitness = async (): Promise<string> => {
    const { place } = here();
    const files = ["witness.ts", "witness-main.ts"].map((name) => `--from-file=${REPOSITORY}/test/examples/${name}`);
    await place.kubectl("create", "configmap", "witness", ...files);
    const manifest = (await readFile(join(REPOSITORY, "examples/share-work/deployment.yaml"), "utf8"))
      .replaceAll("share-work", "witness")
      .replace("replicas: 3", "replicas: 1")
      .replace("main.ts", "witness-main.ts")
      .replace(/image: .*/, `image: ${IMAGE}`);
    await writeFile(join(directory, "witness.yaml"), manifest);
    await place.kubectl("apply", "-f", join(directory, "witness.yaml"));
    await place.kubectl("rollout", "status", "deploy/witness");
    const { pod } = await untilPrinted("app=witness", "that it listens", ({ text }) => text.includes("listens"));
    return `http://${await place.kubectl("get", "pod", pod, "-o", "jsonpath={.status.podIP}")}:8080`;
  };

  test("share-work: 20 rolling restarts repeat no job and lose none", { timeout: 1_200_000 }, async () => {
    const { place } = here();
    const value = { name: "RECEIVER", value: await startWitness() };
    const patch = JSON.stringify([{ op: "add", path: "/spec/template/spec/containers/0/env/-", value }]);
    const restartOften = async (): Promise<void> => {
      await place.kubectl("rollout", "status", "deploy/share-work");
      for (let round = 0; round < 20; round++) {
        await place.kubectl("rollout", "restart", "deploy/share-work");
        await place.kubectl("rollout", "status", "deploy/share-work");
      }
      await signal("USR2", "deploy/witness");
      const { text } = await untilPrinted("app=witness", "its verdict", ({ text }) => text.startsWith("{"));
      console.log(text);
      const over = (least: number) => expect.toSatisfy((count: number) => count > least);
      expect(JSON.parse(text)).toMatchObject({ ...FLAWLESS, replicas: over(40), reports: over(10) });
    };
    await withExample("share-work", restartOften, [{ target: { kind: "Deployment" }, patch }]);
  });

  test("run-once: one of three pods makes the backup", () =>
    withExample("run-once", async () => {
      const [tryIt = ""] = commandsOf("run-once").filter((command) => command.startsWith("kubectl create"));
      await type(tryIt);
      await here().place.kubectl("wait", "--for=condition=Complete", "job/try-it", "--timeout=120s");
      const printed = (await lines("app=run-once")).map(({ text }) => text);
      expect(printed.filter((text) => text.includes("has finished the backup"))).toHaveLength(1);
      expect(printed.filter((text) => text.includes("nothing to do"))).toHaveLength(2);
    }));

  test("follow-configuration: a pod sees a change", () =>
    withExample("follow-configuration", async () => {
      await here().place.kubectl("rollout", "status", "deploy/follow-configuration");
      const [put = ""] = commandsOf("follow-configuration").filter((command) => command.startsWith("kubectl exec"));
      expect(await type(put)).toMatch(/^revision \d+/);
      await untilPrinted("app=follow-configuration", "the new value", ({ text }) => text.includes("green"));
    }));

  test("register-instances: a frozen pod vanishes, and comes back when it resumes", () =>
    withExample("register-instances", async () => {
      const label = "app=register-instances";
      const { pod } = await untilPrinted(label, "that it is there", ({ text }) => text.startsWith("Registered"));
      const others = (end: string) => (line: Line) =>
        line.pod !== pod && line.text.includes(pod) && line.text.endsWith(end);
      await untilPrinted(label, "that the first is here", others("is here."));
      await signal("STOP", pod);
      const { pod: witness } = await untilPrinted(label, "that the first is gone", others("is gone."));
      await signal("CONT", pod);
      await until("the first is here again", TAKEOVER_BOUND_MS, async () => {
        const last = (await lines(label)).findLast((line) => line.pod === witness && line.text.includes(pod));
        return last?.text.endsWith("is here.") === true ? null : "it is gone";
      });
    }));

  test.each([
    ["change-several-keys", /has \d+\./],
    ["read-in-pages", /There were 1000 orders\. Now there are 999\./],
  ])("%s: runs as a job", (name, printed) =>
    withExample(name, async () => {
      await here().place.kubectl("wait", "--for=condition=Complete", `job/${name}`, "--timeout=120s");
      expect((await lines(`app=${name}`)).map(({ text }) => text)).toContainEqual(expect.stringMatching(printed));
    }),
  );
});
