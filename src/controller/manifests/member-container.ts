import type { V1Container, V1Probe } from "@kubernetes/client-node";
import { ETCD_PORT, MEMBER_PORT } from "../../base/defaults.ts";
import { DATA_CLAIM, ETCD_PORT_NAME, MEMBER_PORT_NAME, namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { KEY_VOLUME } from "./pod-template.ts";

export const CONTAINER = "synod";
export const DATA_MOUNT = { name: DATA_CLAIM, mountPath: "/var/lib/synod" } as const;
export const KEY_MOUNT = { name: KEY_VOLUME, mountPath: "/etc/synod/key", readOnly: true } as const;
/** The file with the password of etcd's root user, mounted in the member's key directory. */
export const ROOT_PASSWORD_FILE = "etcd-root-password";
/** The member's data directory. It is not the volume's root, because that contains lost+found. */
export const DATA_DIR = `${DATA_MOUNT.mountPath}/data`;
/** How long a member waits for the lock on its data directory. After a forced deletion, the old process may hold it. */
const DIRECTORY_WAIT_SECONDS = 120;
/** Time for a member to start, including the wait for the lock and reading a large log. */
const STARTUP_SECONDS = 600;

/** The fields of the container that only members have. */
export function memberContainer(cluster: PaxosCluster): V1Container {
  const { spec } = cluster;
  // Leave out IP addresses. Members allow them all anyway, and a changed variable would restart the pods.
  const hosts = (spec.security?.allowedHosts ?? []).filter((host) => !/^[\d.]+$|:/.test(host));
  return {
    name: CONTAINER,
    args: [
      ...memberArguments(spec),
      ...(spec.security?.clients === "Accept" ? [] : ["--secure"]),
      ...etcdArguments(cluster),
    ],
    env: [
      // Lets synod commands that run through `kubectl exec` find the cluster key.
      { name: "SYNOD_KEY_DIR", value: KEY_MOUNT.mountPath },
      ...(spec.holdStateVersion === undefined
        ? []
        : [{ name: "SYNOD_HOLD_STATE_VERSION", value: String(spec.holdStateVersion) }]),
      ...(hosts.length === 0 ? [] : [{ name: "SYNOD_ALLOW_HOST", value: hosts.join(",") }]),
    ],
    ports: [
      { name: MEMBER_PORT_NAME, containerPort: MEMBER_PORT, protocol: "TCP" },
      ...(spec.etcd === undefined ? [] : [{ name: ETCD_PORT_NAME, containerPort: ETCD_PORT, protocol: "TCP" }]),
    ],
    ...probes(),
    volumeMounts: [DATA_MOUNT, KEY_MOUNT],
  };
}

function etcdArguments({ metadata: { name, namespace }, spec }: PaxosCluster): string[] {
  if (spec.etcd === undefined) return [];
  const scheme = spec.etcd.tls === false ? "http" : "https";
  const url = `${scheme}://$(POD_NAME).${namesOf(name).members}.${namespace}.svc:${ETCD_PORT}`;
  const address = `[::]:${ETCD_PORT}`;
  // Without a root password, give --etcd-listen no scheme. That makes the etcd port require a client certificate.
  if (spec.etcd.rootPasswordSecret === undefined) return ["--etcd-listen", address, "--etcd-advertise", url];
  const file = `${KEY_MOUNT.mountPath}/${ROOT_PASSWORD_FILE}`;
  return ["--etcd-listen", `${scheme}://${address}`, "--etcd-advertise", url, "--etcd-root-password-file", file];
}

function memberArguments({ timings, memory, logLevel }: PaxosCluster["spec"]): string[] {
  const flags: readonly (readonly [string, string | number | undefined])[] = [
    ["--name", "$(POD_NAME)"],
    ["--data", DATA_DIR],
    ["--listen", `[::]:${MEMBER_PORT}`],
    ["--key-dir", KEY_MOUNT.mountPath],
    ["--wait-for-directory", DIRECTORY_WAIT_SECONDS],
    ["--heartbeat-ms", timings?.heartbeatMs],
    ["--election-timeout-ms", timings?.electionTimeoutMs],
    ["--memory-mib", memory?.processMib],
    ["--history-minutes", memory?.historyMinutes],
    ["--log-level", logLevel],
  ];
  return ["node", ...flags.flatMap(([flag, value]) => (value === undefined ? [] : [flag, String(value)]))];
}

/**
 * Liveness only checks that the event loop responds, not that there is a quorum: restarting members that cannot reach
 * each other does not help.
 */
function probes(): Pick<V1Container, "startupProbe" | "livenessProbe" | "readinessProbe"> {
  const probe = (path: string, periodSeconds: number, timeoutSeconds: number, failureThreshold: number): V1Probe => ({
    httpGet: { path, port: MEMBER_PORT_NAME, scheme: "HTTP" },
    periodSeconds,
    timeoutSeconds,
    failureThreshold,
  });
  return {
    startupProbe: probe("/healthz", 1, 2, STARTUP_SECONDS),
    livenessProbe: probe("/healthz", 10, 5, 6),
    readinessProbe: probe("/readyz", 2, 2, 2),
  };
}
