// `npm run demo`: the README's commands for Kubernetes, on a cluster of its own. It has no dependencies, so it runs
// before `npm install`.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { homedir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { setTimeout as pause } from "node:timers/promises";
import synod from "../package.json" with { type: "json" };

const USAGE = `npm run demo                    starts synod, Prometheus and Grafana on kind, or else on minikube
npm run demo minikube           uses minikube, although kind is installed
npm run demo -- --set KEY=VALUE passes options to Helm
npm run demo remove             deletes the demo's cluster and images`;

/** The name of the cluster, of its context and of the image. */
const NAME = "synod-demo";
/** With a file of its own, no command can reach another cluster, and the user's context stays as it is. */
const KUBECONFIG = join(homedir(), ".kube", NAME);

/** The manifests of the examples name this image. */
const EXAMPLES_IMAGE = `synod:${synod.version}`;

/** A node knows an image by its full name. */
const inNode = (image: string): string => `docker.io/library/${image}`;
const KIND_IMAGES = `docker exec ${NAME}-control-plane ctr --namespace=k8s.io images`;

interface Platform {
  start(): Promise<void>;
  /** The full names of the node's images, one on each line. */
  images(): Promise<string>;
  tag(image: string, name: string): Promise<unknown>;
  load(image: string): Promise<unknown>;
  remove(): Promise<unknown>;
}

type PlatformName = "kind" | "minikube";

const PLATFORMS: Readonly<Record<PlatformName, Platform>> = {
  kind: {
    async start() {
      const exists = (await read("kind get clusters")).split("\n").includes(NAME);
      // After a reboot, kind still lists the cluster, but its node is stopped.
      if (exists) await run(`docker start ${NAME}-control-plane`);
      await run(`kind ${exists ? "export kubeconfig" : "create cluster"} --name ${NAME}`);
    },
    images: () => read(`${KIND_IMAGES} list --quiet`),
    tag: (image, name) => run(`${KIND_IMAGES} tag --force ${image} ${name}`),
    load: (image) => run(`kind load docker-image ${image} --name ${NAME}`),
    remove: () => run(`kind delete cluster --name ${NAME}`),
  },
  minikube: {
    async start() {
      // `minikube start` would restart every pod of a running cluster. `status` fails if the kubeconfig is stale.
      const runs =
        (await succeeds(`minikube update-context --profile ${NAME}`)) &&
        (await succeeds(`minikube status --profile ${NAME}`));
      if (!runs) await run(`minikube start --profile ${NAME}`);
    },
    images: () => read(`minikube image ls --profile ${NAME}`),
    tag: (image, name) => run(`minikube image tag ${image} ${name} --profile ${NAME}`),
    load: (image) => run(`minikube image load ${image} --profile ${NAME}`),
    remove: () => run(`minikube delete --profile ${NAME}`),
  },
};

const isPlatform = (word: string): word is PlatformName => Object.hasOwn(PLATFORMS, word);
const isInstalled = (program: string): boolean => spawnSync("sh", ["-c", `command -v ${program}`]).status === 0;
const quote = (word: string): string => (/^[\w./:=,@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

type Output = "inherit" | "ignore" | "pipe";

/** Prints a command and starts it. It ends with this process. */
function start(command: string, stdout: Output, stderr: Output = "inherit"): ChildProcess {
  console.log(`$ ${command}`);
  const child = spawn("sh", ["-c", `exec ${command}`], { stdio: ["ignore", stdout, stderr] });
  const kill = () => child.kill();
  process.on("exit", kill);
  child.on("exit", () => process.off("exit", kill));
  return child;
}

async function run(command: string, options: { stdout?: Output; advice?: string } = {}): Promise<string> {
  const { stdout = "inherit", advice = "Fix the cause that it printed, and try again." } = options;
  const child = start(command, stdout);
  const [chunks = [], [code]] = await Promise.all([child.stdout?.toArray(), once(child, "close")]);
  if (code !== 0) throw new Error(`This command failed: ${command}\n${advice}`);
  return chunks.join("").trim();
}

const read = (command: string): Promise<string> => run(command, { stdout: "pipe" });
/** The caller expects that this may fail, so the command's errors are not shown. */
const succeeds = async (command: string): Promise<boolean> =>
  (await once(start(command, "ignore", "ignore"), "close"))[0] === 0;

/** Repeats a command for up to three minutes, until it succeeds. Only the last attempt prints its error. */
async function retry(command: string): Promise<void> {
  for (const endMs = Date.now() + 180_000; Date.now() < endMs; await pause(2_000)) if (await succeeds(command)) return;
  await run(command);
}

/** The tag follows the content, so a repeated run replaces the pods only if the code has changed. */
async function buildImage(): Promise<string> {
  // The Dockerfile needs BuildKit. With this, Docker before 23 uses it too, and a later one names a missing buildx plugin.
  process.env["DOCKER_BUILDKIT"] = "1";
  await run(`docker build -t ${NAME} .`);
  const content = await read(`docker image inspect --format '{{.RootFS.Layers}} {{json .Config}}' ${NAME}`);
  return `build-${createHash("sha256").update(content).digest("hex").slice(0, 12)}`;
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer().on("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}

/** Resolves with the local URL of a Service. If the port is taken here, kubectl chooses another one. */
async function forward(service: string, port: number): Promise<string> {
  const child = start(`kubectl port-forward service/${service} ${(await isFree(port)) ? "" : ":"}${port}`, "pipe");
  child.on("close", () => fail(`The port-forward to ${service} has ended. \`npm run demo\` opens it again.`));
  const [line] = await once(createInterface(child.stdout as Readable), "line");
  return `http://${/^Forwarding from (\S+)/.exec(line)?.[1]}`;
}

async function waitForPods(advice: string): Promise<void> {
  await run("kubectl wait --for=condition=Reconciling=false synod/synod --timeout=5m", { advice });
  // Right after a node has started, all statuses are still those from before its stop. A read shows that pods run again.
  await retry("kubectl exec synod-0 -- synod kv list --limit 1");
  // The first run downloads the images of Prometheus and Grafana.
  await run("kubectl rollout status deployment -l app.kubernetes.io/instance=synod --timeout=10m", { advice });
}

async function install(platform: Platform, helmOptions: readonly string[]): Promise<void> {
  const tag = await buildImage();
  await platform.start();
  await retry("kubectl get --raw /readyz --request-timeout=10s");
  const image = `${NAME}:${tag}`;
  if (!(await platform.images()).split("\n").includes(inNode(image))) {
    await run(`docker tag ${NAME} ${image}`);
    await platform.load(image);
  }
  // Only the node gets this name. On this machine, it belongs to the user.
  await platform.tag(inNode(image), inNode(EXAMPLES_IMAGE));
  const values = `--reset-then-reuse-values --set demo.enabled=true,image.repository=${NAME},image.tag=${tag}`;
  // Helm never upgrades a CRD, and the clone may have changed since the last run.
  await run("kubectl apply --server-side --force-conflicts -f helm/synod/crds");
  await retry("kubectl get synod");
  await run([`helm upgrade --install synod ./helm/synod ${values} --hide-notes`, ...helmOptions.map(quote)].join(" "));
  const kubectl = `kubectl --kubeconfig ${quote(KUBECONFIG)}`;
  await waitForPods(`To see why, run: ${kubectl} describe synod,pods`);
  const grafana = await forward("synod-demo-grafana", 3000);
  const prometheus = await forward("synod-demo-prometheus", 9090);
  console.log(`
Dashboard: ${grafana}
Alerts:    ${prometheus}/alerts

In a second terminal, delete the leader. The writer then logs its pause, and whether anything was lost:
  ${kubectl} delete pod -l synod.dev/role=leader
  ${kubectl} logs deployment/synod-demo-writer --tail 5 --follow

Or run the chaos test on this cluster, after \`npm install\`:
  KUBECONFIG=${quote(KUBECONFIG)} npx --no-install synod chaos --kubernetes synod

Ctrl-C ends the port-forwards, and leaves the cluster running. \`npm run demo remove\` deletes it.`);
}

async function remove(platforms: readonly Platform[]): Promise<void> {
  for (const platform of platforms) await platform.remove();
  rmSync(KUBECONFIG, { force: true });
  // By name, because the user may have other tags of the same image.
  const names = (await read(`docker image ls --format '{{.Repository}}:{{.Tag}}' ${NAME}`)).split("\n");
  const own = names.filter((name) => /:(latest|build-[\da-f]{12})$/.test(name));
  if (own.length > 0) await run(`docker image rm ${own.join(" ")}`);
}

/** The platform of the last run comes first, so that a repeated run makes no second cluster. */
function platformsInOrder(): PlatformName[] {
  // kind's contexts begin with "kind-".
  const onMinikube = existsSync(KUBECONFIG) && readFileSync(KUBECONFIG, "utf8").includes(`current-context: ${NAME}\n`);
  return onMinikube ? ["minikube", "kind"] : ["kind", "minikube"];
}

async function main(args: string[]): Promise<void> {
  if (args.includes("--help") || args.includes("-h")) return console.log(USAGE);
  // npm keeps an option such as --remove for itself, so the demo would start instead.
  if (["remove", "minikube", "set"].some((name) => `npm_config_${name}` in process.env)) throw new Error(USAGE);
  const word = args[0]?.startsWith("-") ? undefined : args.shift();
  const known = word === undefined || word === "remove" || isPlatform(word);
  if (!known || (args.length > 0 && (word === "remove" || !args[0]?.startsWith("-")))) throw new Error(USAGE);

  const wanted = word !== undefined && isPlatform(word) ? [word] : platformsInOrder();
  const platforms = wanted.filter(isInstalled).map((name) => PLATFORMS[name]);
  const missing = (word === "remove" ? ["docker"] : ["docker", "helm", "kubectl"]).filter((tool) => !isInstalled(tool));
  if (platforms.length === 0) missing.push(wanted.join(" or "));
  const advice = missing.map((tool) => `The demo needs ${tool}. Install it, or add it to your PATH.`);
  if (advice.length > 0) throw new Error(advice.join("\n"));

  // These would lead Helm to another cluster, whatever the kubeconfig says.
  for (const name of Object.keys(process.env)) if (/^HELM_(KUBE|NAMESPACE)/.test(name)) delete process.env[name];
  process.env["KUBECONFIG"] = KUBECONFIG;
  console.log(`$ export KUBECONFIG=${quote(KUBECONFIG)}`);
  return word === "remove" ? remove(platforms) : install(platforms[0] as Platform, args);
}

function fail(message: string): never {
  console.error(message);
  process.exit(1);
}

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => process.exit(130));
await main(process.argv.slice(2)).catch((error: Error) => fail(error.message));
