import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { DASHBOARD_FILES } from "../../tools/dashboards/files.ts";
import { Program, Scratch } from "../harness/program.ts";
import { Prometheus } from "../monitoring/prometheus.ts";
import { readAlerts, RULE_FILES } from "../monitoring/rules.ts";
import { labelsOf, Shown } from "../monitoring/shown-dashboard.ts";
import { writeStandIns } from "../support/stand-ins.ts";
import { CHART, helm } from "../harness/kubernetes/helm.ts";
import { PREFIX } from "../harness/kubernetes/images.ts";
import { kubectl } from "../harness/kubernetes/kubectl.ts";
import { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { run } from "../harness/kubernetes/run-command.ts";
import { buildDemoImages, DEMO_IMAGES, PROMETHEUS } from "./support/demo-images.ts";
import { useNamespace } from "./support/use-namespace.ts";
import { blocksIn, Terminal } from "./support/terminal.ts";
import { until } from "../harness/kubernetes/until.ts";
import { ROOT } from "../harness/paths.ts";

const BOUND_MS = 120_000;
/** The promise is 15 s. Grafana's refresh takes up to 5 s of it. */
const SCENE_MS = 10_000;
/** Grafana derives these from the scrape interval of its data source. */
const STEPS = { stepMs: 2_000, rateInterval: "8s" };

const VALUES = [
  `image.repository=synod,image.tag=${PREFIX}`,
  ...Object.entries(DEMO_IMAGES).map(([part, image]) => `demo.${part}.image=${image}`),
].join();

const json = async (url: string) => JSON.parse(await (await fetch(url)).text());

describe.skipIf(PROMETHEUS === null)("the demo (needs prometheus)", () => {
  const here = useNamespace("demo");
  const scratch = new Scratch();
  let cluster: PaxosUnderTest;
  let demo: Program;
  let grafana: string;

  /** Runs `npm run demo`. Its "new" cluster is the namespace of this test, and has the images already. */
  async function startDemo(platform: "kind" | "minikube"): Promise<Program> {
    const HOME = scratch.directory();
    const config = JSON.parse(await kubectl(["config", "view", "--minify", "--flatten", "-o", "json"]));
    config.contexts[0].context.namespace = cluster.namespace;
    writeFileSync(join(HOME, "config"), JSON.stringify(config), { mode: 0o600 });
    const create = 'case $1 in create|update-context) mkdir -p ~/.kube && cp ~/config "$KUBECONFIG";; esac';
    const PATH = writeStandIns(HOME, { docker: "", [platform]: create }) + delimiter + process.env["PATH"];
    const command = [process.execPath, "tools/demo.ts", platform, "--set", VALUES];
    const program = new Program(command, { HOME, PATH }, ROOT);
    scratch.onClean(() => (program.child.kill(), program.ended));
    await program.says(/Ctrl-C/);
    return program;
  }

  const urlOf = (name: string, { output } = demo): string =>
    new RegExp(`${name}: +(http://[^/\\s]+)`).exec(output)?.[1] ?? "";
  const printed = (text: string, verb: string): string =>
    new RegExp(`^ {2}kubectl .* ${verb} .*`, "m").exec(text)?.[0] ?? "false";
  const members = (): Promise<string> =>
    cluster.kubectl(
      "get",
      "pods",
      "-l",
      "app.kubernetes.io/component in (member,controller)",
      "-ojsonpath={..containerID}",
    );

  function inBackground(command: string): Program {
    const program = new Program(["sh", "-c", `exec ${command}`]);
    onTestFinished(() => void program.child.kill());
    return program;
  }

  function open(dashboard: string): Shown {
    const { namespace, name } = cluster;
    return new Shown(new Prometheus(grafana), dashboard, { namespace, cluster: name, controller: namespace }, STEPS);
  }

  beforeAll(async () => {
    const { api, view, namespace } = here().place;
    cluster = new PaxosUnderTest(api, view, namespace, "synod");
    await buildDemoImages();
    // A minikube of 2 CPUs and 4 GiB has this much left for pods.
    await cluster.kubectl("create", "quota", "minikube", "--hard=requests.cpu=1,limits.memory=3328Mi");
  });
  afterAll(() => scratch.clean());

  test.each(["helm", "helm4"])(
    "serves after the README's install with %s, even without Grafana's image",
    async (program) => {
      const terminal = await Terminal.open(cluster.namespace, program);
      onTestFinished(() => terminal.close());
      for (const tool of ["docker", "kind"]) terminal.standIn(tool);
      const [block = ""] = blocksIn("README.md", "Install it on Kubernetes");
      const typed = block.replace("demo.enabled=true", `$&,${VALUES},demo.grafana.image=localhost/absent:1`);
      expect(await terminal.type(typed)).toContain("3/3");
    },
  );

  test("starts with restricted pods, and opens on the first dashboard", async () => {
    demo = await startDemo("kind");
    grafana = urlOf("Dashboard");
    expect(await json(grafana)).toMatchObject({ uid: "synod", refresh: "5s" });
    expect(await json(`${grafana}/dashboards`)).toEqual(Object.keys(DASHBOARD_FILES).sort());
  });

  test("has a Prometheus with all alerts and bounded data, which its viewer cannot change", async () => {
    const url = urlOf("Alerts");
    const { groups } = (await json(`${url}/api/v1/rules?type=alert`)).data;
    expect(groups.flatMap(({ rules }: { rules: object[] }) => rules)).toHaveLength(
      RULE_FILES.flatMap(readAlerts).length,
    );
    expect((await json(`${url}/api/v1/status/runtimeinfo`)).data.storageRetention).toBe("6h or 512MiB");
    for (const path of ["/-/quit", "/api/v1/admin/tsdb/clean_tombstones"])
      expect((await fetch(url + path, { method: "POST" })).ok, path).toBe(false);
    await expect
      .poll(async () => labelsOf(await new Prometheus(url).query("up == 1"), "pod"))
      .toEqual(["synod-0", "synod-1", "synod-2", expect.stringMatching(/^synod-controller-/)]);
  });

  test("shows a new leader within 15 s of the printed `kubectl delete pod`, and the writer loses nothing", async () => {
    const shown = ["elections", "cluster", "controller"].map(open);
    const writer = inBackground(printed(demo.output, "logs"));
    await writer.says(/nothing lost/);
    const old = await cluster.leader();
    await expect.poll(() => shown[0]?.tile("Leader")).toContain(old);

    const deleted = run("sh", ["-c", printed(demo.output, "delete")]);
    const tookMs = await until("the dashboard and the ConfigMap agree on a new leader", SCENE_MS, async () => {
      const [leader, tile] = [cluster.published["leader"] || old, await shown[0]?.tile("Leader")];
      return leader !== old && tile?.startsWith(leader) ? null : `${tile} and ${leader}`;
    });
    const before = writer.output.length;
    await until("the writer reports", SCENE_MS, async () =>
      writer.output.includes("nothing lost", before) ? null : "no",
    );
    console.log(`The new leader was shown after ${Math.round(tookMs)} ms.\n${await deleted}${writer.output}`);
    expect(await cluster.kubectl("get", "pods", "-l", "synod.dev/demo", "-ojsonpath={..restartCount}")).toBe("0 0 0");

    await cluster.untilFullStrength(BOUND_MS);
    for (const dashboard of shown) await expect.poll(() => dashboard.blank()).toEqual([]);
  });

  test("can be repeated beside the first run, and switched off and on, without a restart", async () => {
    const before = await members();
    const again = urlOf("Dashboard", await startDemo("minikube"));
    expect(again).not.toBe(grafana);
    expect(await json(again)).toMatchObject({ uid: "synod" });
    await scratch.clean();

    const upgrade = ["upgrade", "synod", CHART, "-n", cluster.namespace, "--reset-then-reuse-values", "--wait"];
    await helm(upgrade, { demo: { enabled: false } });
    await expect.poll(() => cluster.kubectl("get", "all,cm", "-l", "app.kubernetes.io/component=demo")).toBe("");
    // These rules give the writer's token no permissions.
    const notes = await helm(upgrade, { demo: { enabled: true }, cluster: { security: { access: [] } } }, "helm4");
    expect(await members()).toBe(before);

    await inBackground(printed(notes, "port-forward")).says(/Forwarding/);
    expect(await json("http://localhost:3000")).toMatchObject({ uid: "synod" });
    await inBackground(printed(notes, "logs")).says(/nothing lost/);
    expect(await run("sh", ["-c", printed(notes, "delete pod")])).toMatch(/^pod "synod-\d" deleted[^\n]*\n$/);
  });
});
