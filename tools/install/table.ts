export type Tool =
  | {
      readonly from: "conda-forge";
      readonly name: string;
      readonly version: string;
      readonly linuxOnly?: true;
      /** The name of the program in its package, if another version has that name here. */
      readonly renames?: string;
    }
  | {
      readonly from: "go";
      readonly name: string;
      readonly version: string;
      readonly tags?: string;
      /** The package's module. With it, Go downloads only the libraries that the tags leave in. */
      readonly module?: string;
    }
  | { readonly from: "npm"; readonly name: string; readonly version: string; readonly file: string }
  | { readonly from: "pypi"; readonly name: string; readonly version: string }
  | { readonly from: "apt"; readonly name: string };

const PLATFORM = `${process.platform}-${process.arch}`;
// conda-forge has only etcd 3.4, and Prometheus 2 without promtool. So Go compiles them.
const ETCD = { from: "go", version: "v3.7.5" } as const;
/** The module version of Prometheus 3.17.1. The tags leave out the libraries of all cloud providers. */
const PROMETHEUS = {
  from: "go",
  module: "github.com/prometheus/prometheus",
  version: "v0.317.1",
  tags: "remove_all_sd,enable_kubernetes_sd",
} as const;

/**
 * The programs that tests, benchmarks and releases need, each with its package. Go 1.27 and Maven 3.10 must be on PATH:
 * conda-forge has only older releases.
 */
export const TOOLS: Readonly<Record<string, Tool>> = {
  actionlint: { from: "conda-forge", name: "actionlint", version: "1.7.12" },
  // conda-forge has only older releases of Bun and Deno. Their makers publish a package for each platform.
  bun: { from: "npm", name: `@oven/bun-${PLATFORM.replace("arm64", "aarch64")}`, version: "1.5.0", file: "bin/bun" },
  deno: {
    from: "npm",
    name: `@deno/${PLATFORM}${process.platform === "linux" ? "-glibc" : ""}`,
    version: "2.9.11",
    file: "deno",
  },
  helm: { from: "conda-forge", name: "kubernetes-helm", version: "3.19.0" },
  helm4: { from: "conda-forge", name: "kubernetes-helm", version: "4.2.0", renames: "helm" },
  java: { from: "conda-forge", name: "openjdk", version: "25.0.2" },
  jq: { from: "conda-forge", name: "jq", version: "1.8.2" },
  kind: { from: "conda-forge", name: "kubernetes-kind", version: "0.31.0" },
  "kube-apiserver": { from: "conda-forge", name: "kubernetes-server", version: "1.34.3", linuxOnly: true },
  kubectl: { from: "conda-forge", name: "kubernetes-client", version: "1.34.3" },
  minikube: { from: "conda-forge", name: "minikube", version: "1.38.1" },
  minio: { from: "conda-forge", name: "minio-server", version: "2025.01.20.14.49.07" },
  nginx: { from: "conda-forge", name: "nginx", version: "1.31.1" },
  // A Node.js that synod refuses with a message.
  node20: { from: "conda-forge", name: "nodejs", version: "20.20.2", renames: "node" },
  pnpm: { from: "npm", name: `@pnpm/exe.${PLATFORM}`, version: "12.32.0", file: "pnpm" },
  // The tests of python-etcd3 need packages that newer versions cannot run.
  "python3.11": { from: "conda-forge", name: "python", version: "3.11.14" },
  schemathesis: { from: "pypi", name: "schemathesis", version: "4.32.5" },
  shellcheck: { from: "conda-forge", name: "shellcheck", version: "0.11.0" },
  skopeo: { from: "conda-forge", name: "skopeo", version: "1.22.0", linuxOnly: true },
  strace: { from: "conda-forge", name: "strace", version: "7.2", linuxOnly: true },
  syft: { from: "conda-forge", name: "syft", version: "1.44.0" },
  traefik: { from: "conda-forge", name: "traefik", version: "3.7.1" },
  etcd: { ...ETCD, name: "go.etcd.io/etcd/server/v3" },
  etcdctl: { ...ETCD, name: "go.etcd.io/etcd/etcdctl/v3" },
  etcdutl: { ...ETCD, name: "go.etcd.io/etcd/etcdutl/v3" },
  // Later releases of etcd's load generator lack --target-leader.
  benchmark: { from: "go", name: "go.etcd.io/etcd/v3/tools/benchmark", version: "v3.6.8" },
  // The Lua interpreter in which Argo CD runs health checks.
  glua: { from: "go", name: "github.com/yuin/gopher-lua/cmd/glua", version: "v1.1.2" },
  prometheus: { ...PROMETHEUS, name: "github.com/prometheus/prometheus/cmd/prometheus" },
  promtool: { ...PROMETHEUS, name: "github.com/prometheus/prometheus/cmd/promtool" },
  // These must fit the system, so its distribution chooses their versions.
  buildah: { from: "apt", name: "buildah" },
  cc: { from: "apt", name: "build-essential" },
  chromium: { from: "apt", name: "chromium" },
  haproxy: { from: "apt", name: "haproxy" },
  "mkfs.ext4": { from: "apt", name: "e2fsprogs" },
  "systemd-analyze": { from: "apt", name: "systemd" },
  time: { from: "apt", name: "time" },
};

/** The Kubernetes that kind and minikube get in tests and workflows. */
export const KUBERNETES = "v1.34.3";
/** The digest is that of the image for the version of kind above. */
export const KIND_NODE_IMAGE = `kindest/node:${KUBERNETES}@sha256:08497ee19eace7b4b5348db5c6a1591d7752b164530a36f855cb0f2bdcbadd48`;
