import type { KubernetesObject } from "@kubernetes/client-node";
import type { Manifest } from "../chart/helm.ts";
import { kubectl } from "../chart/kubectl.ts";

const TRACKING_LABEL = "app.kubernetes.io/instance";
const TRACKING_ANNOTATION = "argocd.argoproj.io/tracking-id";
const HELM_HOOK = "helm.sh/hook";

/** The phase in which Argo CD runs a Helm hook. It never creates hooks of other kinds, such as tests. */
const PHASES: Readonly<Record<string, string>> = {
  "pre-install": "PreSync",
  "pre-upgrade": "PreSync",
  "post-install": "PostSync",
  "post-upgrade": "PostSync",
  "pre-delete": "PreDelete",
  "post-delete": "PostDelete",
};

/** What Argo CD does with the objects of a chart: those that it syncs, and its hooks by phase. */
export function asArgoCd(rendered: readonly Manifest[]): {
  readonly synced: readonly Manifest[];
  readonly hooks: Readonly<Record<string, readonly string[]>>;
} {
  const hooks = rendered.flatMap(({ kind, metadata }) => {
    const events = metadata.annotations?.[HELM_HOOK]?.split(",") ?? [];
    const phases = new Set(events.flatMap((event) => PHASES[event] ?? []));
    return phases.size === 0 ? [] : [[`${kind}/${metadata.name}`, [...phases]] as const];
  });
  return {
    synced: rendered.filter(({ metadata }) => metadata.annotations?.[HELM_HOOK] === undefined),
    hooks: Object.fromEntries(hooks),
  };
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
