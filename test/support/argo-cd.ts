import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { KubernetesObject } from "@kubernetes/client-node";
import { load } from "js-yaml";
import { GROUP, KIND } from "../../src/controller/resource/paxos-cluster.ts";
import { type Manifest, ROOT } from "../chart/helm.ts";
import { kubectl } from "../chart/kubectl.ts";

const TRACKING_LABEL = "app.kubernetes.io/instance";
const TRACKING_ANNOTATION = "argocd.argoproj.io/tracking-id";
const HELM_HOOK = "helm.sh/hook";

/** Runs the health check of helm/argo-cd.yaml as Argo CD does: in gopher-lua, and without Lua's libraries. */
export function argoCdHealth(resource: object): { status: string; message: string } {
  const { data } = load(readFileSync(join(ROOT, "helm/argo-cd.yaml"), "utf8")) as Manifest;
  const check = `function()\n${data[`resource.customizations.health.${GROUP}_${KIND}`]}\nend`;
  const program = `local h = setfenv(${check}, {obj = ${toLua(resource)}, ipairs = ipairs})() print(h.status, h.message)`;
  const [status = "", message = ""] = execFileSync("glua", ["-e", program], { encoding: "utf8" }).trim().split("\t");
  return { status, message };
}

function toLua(value: unknown): string {
  if (value === null || value === undefined) return "nil";
  if (Array.isArray(value)) return `{${value.map(toLua).join()}}`;
  if (typeof value !== "object") return JSON.stringify(value);
  return `{${Object.entries(value)
    .map(([key, each]) => `[${toLua(key)}] = ${toLua(each)}`)
    .join()}}`;
}

/**
 * The live objects that an Application of Argo CD lists as superfluous, by kind and name. With automatic pruning it
 * deletes them, unless `pruned` is false. These are objects with the Application's name in the tracking label or the
 * tracking annotation, without an owner, and not among those that it syncs. Claims count as such even while their
 * StatefulSet exists, although Argo CD spares them until it is gone.
 */
export function superfluous(
  application: string,
  synced: readonly Manifest[],
  live: readonly KubernetesObject[],
): readonly { readonly object: string; readonly pruned: boolean }[] {
  const wanted = new Set(synced.map(keyOf));
  return live
    .filter((object) => isTracked(application, object) && !hasOwner(object, live) && !wanted.has(keyOf(object)))
    .filter(({ metadata }) => metadata?.annotations?.[HELM_HOOK] === undefined)
    .map((object) => {
      const options = object.metadata?.annotations?.["argocd.argoproj.io/sync-options"]?.split(",") ?? [];
      return { object: keyOf(object), pruned: !options.includes("Prune=false") };
    });
}

/** Every object of every kind in a namespace. */
export function everythingIn(namespace: string): readonly KubernetesObject[] {
  const kinds = kubectl(["api-resources", "--namespaced", "--verbs=list,delete", "--output=name"]);
  const list = kubectl(["get", kinds.output.trim().split("\n").join(","), "--namespace", namespace, "--output=json"]);
  if (!list.ok) throw new Error(list.errors);
  return (JSON.parse(list.output) as { readonly items: readonly KubernetesObject[] }).items;
}

/** An annotation counts only if it names the object that has it. Controllers may copy annotations to other objects. */
function isTracked(application: string, object: KubernetesObject): boolean {
  const { labels = {}, annotations = {} } = object.metadata ?? {};
  const { kind, metadata, apiVersion = "" } = object;
  const group = apiVersion.includes("/") ? apiVersion.split("/")[0] : "";
  const id = `${application}:${group}/${kind}:${metadata?.namespace}/${metadata?.name}`;
  return labels[TRACKING_LABEL] === application || annotations[TRACKING_ANNOTATION] === id;
}

/** Endpoints belong to the Service of the same name, although they do not say so. */
function hasOwner({ kind, metadata }: KubernetesObject, live: readonly KubernetesObject[]): boolean {
  const service = live.some((other) => other.kind === "Service" && other.metadata?.name === metadata?.name);
  return (metadata?.ownerReferences ?? []).length > 0 || (kind === "Endpoints" && service);
}

function keyOf({ kind, metadata }: KubernetesObject): string {
  return `${kind}/${metadata?.name}`;
}
