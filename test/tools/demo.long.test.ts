import { readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { Program, Scratch } from "../harness/program.ts";
import { ROOT } from "../harness/paths.ts";
import { writeStandIns } from "../support/stand-ins.ts";

/* These tests are about the script's choices. test/e2e/demo.e2e.test.ts runs it with Helm, kubectl and a cluster. */

const scratch = new Scratch();
afterEach(() => scratch.clean());

const FORWARDS = "[ $1 != port-forward ] || { echo Forwarding from 127.0.0.1:1; exec /bin/sleep 600; }";
const FAILS = "echo an error >&2; exit 1";
const TOOLS = { docker: "echo layers", helm: "", kubectl: FORWARDS };

/** Runs the demo on a machine that has only these tools, and stops it once it is up. */
const demo = (tools: Record<string, string>, ...args: string[]) => demoIn(scratch.directory(), tools, args);

async function demoIn(HOME: string, tools: Record<string, string>, args: string[], nodeOptions: string[] = []) {
  const record = 'echo "$KUBECONFIG$HELM_KUBECONTEXT" >> "$HOME/targets"';
  const scripts = Object.entries(tools).map(([name, script]) => [name, `${record}\n${script}`]);
  const PATH = writeStandIns(scratch.directory(), Object.fromEntries(scripts));
  symlinkSync("/bin/sh", join(PATH, "sh"));
  const env = { HOME, PATH, KUBECONFIG: "production", HELM_KUBECONTEXT: "production" };
  const program = new Program([process.execPath, ...nodeOptions, "tools/demo.ts", ...args], env, ROOT);
  await program.says(/Ctrl-C/).catch(() => {});
  program.child.kill("SIGTERM");
  // This also waits for the port-forwards, which share the script's output.
  const code = await program.ended;
  const targets = (): string[] => readFileSync(join(HOME, "targets"), "utf8").replaceAll(HOME, "~").trim().split("\n");
  return { code, output: program.output, targets };
}

it.each([
  [{ kind: "" }, [], "kind create cluster --name synod-demo"],
  [{ kind: "echo synod-demo-2", minikube: "" }, [], "kind create cluster --name synod-demo"],
  [{ kind: "echo synod-demo" }, [], "kind export kubeconfig --name synod-demo"],
  [{ minikube: "[ $1 != status ]" }, [], "minikube start --profile synod-demo"],
  [{ kind: "", minikube: "[ $1 != update-context ]" }, ["minikube"], "minikube start --profile synod-demo"],
])("with %j and %j, runs %s, and leaves the user's cluster alone", async (platforms, args, command) => {
  const { output, targets } = await demo({ ...TOOLS, ...platforms }, ...args);
  expect(output).toContain(`\n$ ${command}\n`);
  expect(output).toMatch(/load \S* ?synod-demo:(\S+) .*image\.tag=\1 .*kubectl --kubeconfig \S+ delete pod/s);
  expect(targets()).toEqual(output.match(/^\$ (?!export)/gm)?.map(() => "~/.kube/synod-demo"));
});

it("builds with BuildKit, which older releases of Docker use only on request", async () => {
  const docker = '[ $1 != build ] || [ "$DOCKER_BUILDKIT" = 1 ]';
  expect((await demo({ ...TOOLS, kind: "", docker })).output).toContain("Dashboard:");
});

it("gives the image another tag only if its content has changed", async () => {
  const tagOf = async (layers: string) =>
    /image\.tag=\S+/.exec((await demo({ ...TOOLS, kind: "", docker: `echo ${layers}` })).output)?.[0];
  const [first, same, other] = await Promise.all(["a", "a", "b"].map(tagOf));
  expect([same === first, other === first]).toEqual([true, false]);
});

/** These remember their cluster and its images. */
const REMEMBERING = {
  ...TOOLS,
  docker: 'case "$*" in *"images list"*) /bin/cat ~/images;; esac',
  kind: `case $1 in
    get) [ ! -f ~/images ] || echo synod-demo;;
    create) : > ~/images;;
    load) echo docker.io/library/$3 >> ~/images;;
  esac`,
  minikube: `case "$*" in
    start*) : > ~/images; /bin/mkdir ~/.kube; echo current-context: synod-demo > "$KUBECONFIG";;
    "image load"*) echo docker.io/library/$3 >> ~/images;;
    "image ls"*) /bin/cat ~/images;;
    *) [ -f ~/images ];;
  esac`,
};

it.each(["kind", "minikube"])("starts %s and loads the image once, although it runs twice", async (platform) => {
  const image = /image: (\S+)/.exec(readFileSync(join(ROOT, "examples/elect-a-leader/deployment.yaml"), "utf8"))?.[1];
  const home = scratch.directory();
  const runs = [await demoIn(home, REMEMBERING, [platform]), await demoIn(home, REMEMBERING, [])];
  expect(runs.map(({ output }) => output.match(/ (create|minikube start|load|docker tag) /g)?.length)).toEqual([
    3,
    undefined,
  ]);
  for (const { output } of runs) {
    expect(output).toContain(`$ ${platform} `);
    expect(output).toMatch(new RegExp(`images? tag .*/synod-demo:build-\\S+ docker.io/library/${image}\\s`));
    expect(output).toMatch(/helm upgrade .* --reset-then-reuse-values /);
    expect(output).toContain(`KUBECONFIG=${home}/.kube/synod-demo npx --no-install synod chaos --kubernetes synod\n`);
  }
});

it("starts a stopped node of kind, and waits for its API server and its pods", async () => {
  const { output } = await demo({
    kind: "echo synod-demo",
    docker: "case $1 in start) : > ~/node;; exec) [ -f ~/get ];; esac",
    helm: "[ -f ~/get ]",
    // After the node's start, the first `get` and the first `exec` fail.
    kubectl: `case $1 in get|exec) [ -f ~/node ] && [ -f ~/$1-tried ] && : > ~/$1 || { : > ~/$1-tried; ${FAILS}; };;
      port-forward) [ -f ~/exec ] || exit 1;; esac; ${FORWARDS}`,
  });
  expect(output).toContain("Dashboard: http");
  expect(output).not.toContain("an error");
});

it.each(["update-context", "status"])("prints no error if `minikube %s` finds no cluster", async (verb) => {
  const { output } = await demo({ ...TOOLS, minikube: `[ $1 != ${verb} ] || { ${FAILS}; }` });
  expect(output).toContain("Dashboard: http");
  expect(output).not.toContain("an error");
});

it("prints only the last error of a command that it has repeated in vain", async () => {
  // Each look at the clock takes 100 s, so the three minutes have room for one attempt before the last.
  const clock = "data:text/javascript,let ms = 0; Date.now = () => (ms += 100_000);";
  const tools = { ...TOOLS, kind: "", kubectl: FAILS };
  const { code, output } = await demoIn(scratch.directory(), tools, [], ["--import", clock]);
  expect(output.match(/^\$ kubectl get|an error/gm)?.toSorted()).toEqual([
    "$ kubectl get",
    "$ kubectl get",
    "an error",
  ]);
  expect(code).toBe(1);
});

it("names all missing tools before it runs anything", async () => {
  const { code, output } = await demo({ docker: "", kubectl: "" });
  expect(output).toMatch(/^The demo needs helm\. .*\nThe demo needs kind or minikube\. .*\n$/);
  expect(code).toBe(1);
});

it.each([
  ["docker", "build", "This command failed: docker build"],
  ["helm", "upgrade", "This command failed: helm upgrade"],
  ["kubectl", "wait", "describe synod,pods"],
  ["kubectl", "port-forward", "The port-forward to synod-demo-grafana has ended"],
])("stops when %s %s fails", async (tool, verb, message) => {
  const result = await demo({ ...TOOLS, kind: "", [tool]: `[ $1 != ${verb} ]` });
  expect(result).toMatchObject({ code: 1, output: expect.stringContaining(message) });
});

it.each(["remvoe", "kind remove", "remove --all"])("refuses the arguments %s", async (args) => {
  const result = await demo({ ...TOOLS, kind: "" }, ...args.split(" "));
  expect(result).toMatchObject({ code: 1, output: expect.stringMatching(/^npm run demo/) });
});

it("removes its cluster from both platforms, and only its own tags", async () => {
  const { code, output } = await demo(
    { docker: "printf 'synod-demo:%s\\n' latest mine build-0123456789ab", kind: "", minikube: "" },
    "remove",
  );
  expect(output).toMatch(
    /delete cluster --name synod-demo\n.*delete --profile synod-demo\n.*image rm synod-demo:latest synod-demo:build-0123456789ab\n/s,
  );
  expect(code).toBe(0);
});
