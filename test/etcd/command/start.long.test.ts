import { describe, expect, test } from "vitest";
import { findTool } from "../../../tools/install/path.ts";
import { hasNetworks } from "../../support/own-network.ts";
import { Machine, READY } from "./machine.ts";
import {
  APISIX,
  clusteringGuide,
  CONTAINER_GUIDE,
  K3S_FILE,
  KUBEADM,
  MILVUS,
  patroni,
  RELEASE_NOTES,
  SAMPLE_FILE,
} from "./start-commands.ts";

const MAKE_CERTIFICATE = `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=etcd \
  -addext subjectAltName=IP:127.0.0.1,IP:10.0.1.1 -keyout tls.key -out tls.crt`;

describe.runIf(hasNetworks() && findTool("etcdctl"))("synod etcd (needs root and etcdctl)", () => {
  test("starts without a flag, as one process with a sized heap, and survives SIGKILL", async () => {
    const [machine] = await Machine.create(1);
    const first = await machine.start("etcd").prints(READY);
    expect(await machine.run(`cat /proc/${first.child.pid}/cmdline`)).toContain("--max-old-space-size");
    expect(await machine.run("etcdctl member list")).toContain("default, http://localhost:2380, http://localhost:2379");
    await machine.run("etcdctl put a b && test -d default.etcd");
    await first.stop("SIGKILL");
    const second = await machine.start("etcd").prints(READY);
    expect(await machine.run("etcdctl get a")).toBe("a\nb");
    expect(await second.stop("SIGTERM")).toBe(0);
    expect(await machine.run("etcd -version")).toMatch(/^etcd Version: 3\.7\.\d+\n/);
  });

  test.for(Object.entries({ MILVUS, APISIX, RELEASE_NOTES, CONTAINER_GUIDE }))(
    "runs the command of %s",
    async ([, command]) => {
      const [machine] = await Machine.create(1);
      await machine.start(command).prints(READY);
      expect(await machine.run("etcdctl endpoint health >&2 && etcdctl --endpoints etcd1:2379 put a b")).toBe("OK");
    },
  );

  test.for(Object.entries({ patroni, clusteringGuide }))("forms the cluster of %s", async ([, command]) => {
    const machines = await Machine.create(3);
    await Promise.all(machines.map((machine, index) => machine.start(command(index + 1)).prints(READY)));
    expect((await machines[0].run("etcdctl endpoint health --cluster 2>&1")).match(/is healthy/g)).toHaveLength(3);
  });

  test.for([
    ["kubeadm", KUBEADM],
    ["k3s", "etcd --config-file k3s.yaml"],
  ] as const)("asks for certificates with the options of %s", async ([, command]) => {
    const [machine] = await Machine.create(1);
    machine.write("k3s.yaml", K3S_FILE);
    await machine.run(MAKE_CERTIFICATE);
    await machine.start(command).prints(READY);
    const put = "etcdctl --endpoints https://10.0.1.1:2379 --cacert tls.crt put a b";
    expect(await machine.run(`${put} --cert tls.crt --key tls.key`)).toBe("OK");
    await expect(machine.run("curl -sS --cacert tls.crt https://10.0.1.1:2379/version")).rejects.toThrow("curl: (");
    expect(await machine.run("curl -f http://127.0.0.1:2381/readyz")).toBe("ok");
  });

  test("reads a file like etcd's sample", async () => {
    const [machine] = await Machine.create(1);
    machine.write("etcd.yaml", SAMPLE_FILE);
    const { output } = await machine.start("ETCD_CONFIG_FILE=etcd.yaml etcd").prints(READY);
    expect(output.match(/enable-pprof in etcd.yaml is needless/g)).toHaveLength(1);
  });

  test("bootstraps no cluster with a member that has another token", async () => {
    const machines = await Machine.create(2);
    const command = (n: number): string =>
      patroni(n)
        .replace(/,etcd3\S+/, "")
        .replace("tutorial", `t${n}`);
    const members = machines.map((machine, index) => machine.start(command(index + 1)));
    for (const member of members) await member.prints("differ in --initial-cluster-token");
    for (const member of members) expect(member.output).not.toContain(READY);
  });

  test("follows the options for history, leases and logs", async () => {
    const [machine] = await Machine.create(1);
    const flags = "--auto-compaction-retention 100ms --election-timeout 500 --log-outputs stdout,etcd.log";
    const member = await machine.start(`etcd ${flags}`).prints(READY);
    expect(await machine.run("etcdctl lease grant 1")).toContain("TTL(1s)");
    await machine.run("etcdctl put a 1 && etcdctl put a 2");
    await expect.poll(() => machine.run("etcdctl get a --rev 2").catch(String)).toContain("has been compacted");
    await member.stop("SIGINT");
    expect(await machine.run("tail -1 etcd.log")).toContain("stopped");
  });
});
