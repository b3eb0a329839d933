import { describe, expect, test } from "vitest";
import { findTool } from "../../../tools/install/path.ts";
import { hasNetworks } from "../../support/own-network.ts";
import { Machine, READY } from "./machine.ts";
import { clusteringGuide } from "./start-commands.ts";

const HAS_TOOLS = ["etcd", "etcdctl", "etcdutl"].every((name) => findTool(name));
const DIRECTORIES = "--data-dir 'old data' --wal-dir wal";

/** Returns the error of a command that must leave the directories as they are, with their times. */
async function refusal(machine: Machine, command: string): Promise<string> {
  const fingerprint = (): Promise<string> => machine.run("tar -c --sort=name * | cksum");
  const before = await fingerprint();
  const { output } = await machine.start(command).prints("give it an empty directory");
  expect(await fingerprint()).toBe(before);
  return output;
}

describe.runIf(hasNetworks() && HAS_TOOLS)("the directory of a real etcd (needs root and etcd's programs)", () => {
  test("is refused with commands that lead to a cluster with its keys", async () => {
    const [first, second] = (await Machine.create(2)) as [Machine, Machine];
    const command = `${clusteringGuide(1)} ${DIRECTORIES}`;
    const real = command.replace("etcd", `${findTool("etcd")}`).replace(/,infra2\S+/, "");
    const killed = await first.start(real).prints(READY);
    await first.run("etcdctl put a b");
    await killed.stop("SIGKILL");

    const message = await refusal(first, `${command} --auto-tls --log-outputs 'old data/log'`);
    await refusal(first, "etcd --wal-dir wal");
    const [save = "", importIt = "", newDirectory] = message.match(/^ {2}.*/gm) ?? [];
    const etcd = await first.start(real).prints(READY);
    await first.run(save);
    await etcd.stop("SIGTERM");
    await first.run(importIt);
    await first.start(command).prints(`Start with this data directory:\n${newDirectory}`);
    await first.run("rm -r 'old data/member' wal");
    await first.start(command).prints(`Start with this data directory:\n${newDirectory}`);
    await first.start(`${command} ${newDirectory}`).prints(READY);
    const added = await first.run("etcdctl member add infra2 --peer-urls http://10.0.1.2:2380 | grep ^ETCD_");
    await second.start(`${added} etcd --listen-peer-urls http://10.0.1.2:2380`).prints(READY);
    expect(await second.run("etcdctl get a")).toBe("a\nb");
  });

  test("is refused after etcdutl has restored it, with commands that restore the snapshot", async () => {
    const [machine] = await Machine.create(1);
    const lost = await machine.start("etcd --data-dir lost").prints(READY);
    await machine.run("etcdctl put a b && etcdctl snapshot save etcd.db");
    await lost.stop("SIGKILL");
    await machine.run("etcdutl snapshot restore etcd.db");
    const [, restore = "", restored] = (await refusal(machine, "etcd")).match(/^ {2}.*/gm) ?? [];
    await machine.run(restore);
    await machine.start(`etcd ${restored}`).prints(READY);
    expect(await machine.run("etcdctl get a")).toBe("a\nb");
  });
});

describe.runIf(hasNetworks() && HAS_TOOLS)("synod's data (needs root and etcd's programs)", () => {
  test("stops a real etcd, and is not mistaken for etcd's if that has got in", async () => {
    const [machine] = await Machine.create(1);
    const real = `${findTool("etcd")}`;
    await (await machine.start("etcd").prints(READY)).stop("SIGKILL");
    await machine.start(real).prints("cannot access member directory");
    await machine.run("rm default.etcd/member");
    await (await machine.start(real).prints(READY)).stop("SIGKILL");
    await machine.start("etcd").prints("move etcd's files (usually default.etcd/member)");
  });

  test("stops a real etcd right after an import, on every member", async () => {
    const [machine] = await Machine.create(1);
    const real = `${findTool("etcd")}`;
    const old = await machine.start(real).prints(READY);
    await machine.run("etcdctl snapshot save etcd.db");
    await old.stop("SIGKILL");
    const peers = "--peers a=127.0.0.1:7401,b=127.0.0.1:7402";
    for (const name of ["a", "b"]) {
      await machine.run(`synod import --from-etcd etcd.db --data ${name} --name ${name} ${peers}`);
      await machine.start(`${real} --data-dir ${name}`).prints("cannot access member directory");
      await machine.start(`synod node --without-key --data ${name} --name ${name} ${peers}`).prints("listening");
    }
  });

  test("can be restored from an old snapshot without using a revision twice", async () => {
    const [machine] = await Machine.create(1);
    const lost = await machine.start("etcd --data-dir lost").prints(READY);
    await machine.run("etcdctl put a b && etcdctl snapshot save etcd.db");
    await lost.stop("SIGKILL");
    await machine.run("etcdutl snapshot restore etcd.db --bump-revision 1000000000 --mark-compacted --data-dir bumped");
    await machine.run("synod import --from-etcd bumped/member/snap/db --data new --name a --address localhost:2380");
    await machine.start("etcd --name a --data-dir new").prints(READY);
    expect(await machine.run("etcdctl get a -w fields")).toMatch(/"Revision" : 1000000002.*"Value" : "b"/s);
    await expect(machine.run("etcdctl get a --rev 3")).rejects.toThrow("compacted");
  });
});
