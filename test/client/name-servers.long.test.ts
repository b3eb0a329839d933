import { join } from "node:path";
import { describe, it } from "vitest";
import { Machine } from "../etcd/command/machine.ts";
import { hasNetworks } from "../support/own-network.ts";
import { ROOT } from "../harness/paths.ts";

/** Like the file of a pod. The system repeats a question only after the calls below have timed out. */
const SETTINGS = "nameserver 127.0.0.1\nsearch svc.cluster.test cluster.test\noptions ndots:5 timeout:30\n";

const TWO_CLIENTS = `
  import { SynodClient } from "${join(ROOT, "src/client/client.ts")}";
  const put = () => new SynodClient({ endpoints: process.argv.slice(2) }).put("a", "b");
  await Promise.all([put(), put()]);
  console.log("revision written");`;

describe.skipIf(!hasNetworks())("a caller reaches its cluster", () => {
  it.each([
    ["after lost DNS packets", "--lose-first", "node clients.mjs member.svc:7400"],
    ["after lost DNS packets, over HTTP", "--lose-first", "synod kv put a b --endpoint member.svc:7400"],
    ["while DNS is silent for another endpoint", "", "node clients.mjs silent.svc:7400 member.svc:7400"],
    ["through the hosts file while DNS is silent", "", "node clients.mjs silent.svc:7400 localhost:7400"],
  ])("%s", async (_, fault, command) => {
    const [machine] = await Machine.create(1);
    machine.write("resolv.conf", SETTINGS);
    machine.write("clients.mjs", TWO_CLIENTS);
    await machine.run("mount --bind resolv.conf /etc/resolv.conf");
    await machine
      .start("synod node --name a --data a --peers a=127.0.0.1:7400 --without-key --allow-host member.svc")
      .prints("leaderReady");
    await machine.start(`node ${import.meta.dirname}/lossy-name-server.ts ${fault}`).prints("listening");
    await machine.start(command).prints("revision");
  });
});
