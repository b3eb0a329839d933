/**
 * Labels and annotations that keep the members out of a service mesh (Istio with sidecars or ambient, Linkerd), unless
 * the resource overrides them. The network policy lets members reach only each other and DNS, so a sidecar would never
 * find its control plane, and the pod would never be ready. Programs in a mesh can still connect to the members.
 */
export const OUTSIDE_MESHES = {
  labels: { "sidecar.istio.io/inject": "false", "istio.io/dataplane-mode": "none" },
  annotations: { "linkerd.io/inject": "disabled" },
} as const;
