import { loadAll } from "js-yaml";
import { spawnSync } from "node:child_process";
import { join } from "node:path";

export const ROOT = join(import.meta.dirname, "..", "..");
export const CHART = join(ROOT, "helm", "synod");

/** The Kubernetes version to render for. */
const KUBE_VERSION = "1.34.0";

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  // The rest differs from kind to kind; tests access it by path.
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly [field: string]: any;
}

export interface Answer {
  readonly ok: boolean;
  readonly output: string;
  readonly errors: string;
}

/** Runs a program to its end, with `input` on its standard input. A missing program counts as a failure. */
export function run(program: string, args: readonly string[], input = ""): Answer {
  const { status, stdout, stderr, error } = spawnSync(program, args, {
    input,
    encoding: "utf8",
    cwd: ROOT,
    maxBuffer: 64 * 1024 * 1024,
  });
  return { ok: status === 0, output: stdout ?? "", errors: stderr ?? String(error) };
}

export const HAS_HELM = run("helm", ["version"]).ok;

export interface Rendering {
  readonly values?: object;
  readonly release?: string;
  readonly namespace?: string;
  readonly chart?: string;
}

/** Many tests look at the same rendering, and each run of Helm takes a tenth of a second. */
const answers = new Map<string, Answer>();

/** Runs `helm template`. */
export function template({ values = {}, release = "synod", namespace = "demo", chart = CHART }: Rendering): Answer {
  const args = [
    ...["template", release, chart, "--namespace", namespace, "--kube-version", KUBE_VERSION, "--values", "-"],
    "--include-crds",
  ];
  const key = JSON.stringify([args, values]);
  const answer = answers.get(key) ?? run("helm", args, JSON.stringify(values));
  answers.set(key, answer);
  return answer;
}

/** All objects of a release, including the pod of its test. Throws if rendering fails. */
export function render(rendering: Rendering = {}): Manifest[] {
  const { ok, output, errors } = template(rendering);
  if (!ok) throw new Error(errors);
  return (loadAll(output) as (Manifest | null)[]).flatMap((object) => object ?? []);
}

export function byKind(objects: readonly Manifest[], kind: string): Manifest[] {
  return objects.filter((object) => object.kind === kind);
}

/** The only object of a kind, or of a kind and name. Throws if there is none or more than one. */
export function only(objects: readonly Manifest[], kind: string, name?: string): Manifest {
  const found = byKind(objects, kind).filter((object) => name === undefined || object.metadata.name === name);
  const [first] = found;
  if (first === undefined || found.length > 1) throw new Error(`${found.length} objects ${kind} ${name ?? ""}`);
  return first;
}

export function clusterOf(objects: readonly Manifest[]): Manifest {
  return only(objects, "PaxosCluster");
}
