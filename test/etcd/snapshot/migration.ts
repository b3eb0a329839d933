import { execFile } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { promisify } from "node:util";
import { onTestFinished } from "vitest";
import { Program } from "../../../tools/harness/program.ts";
import { type EtcdOptions, EtcdProcess } from "../etcd-process.ts";
import { MAIN } from "../../../tools/harness/paths.ts";

export async function tool(name: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(name, args)).stdout;
}

export function etcdctl(url: string, ...args: string[]): Promise<string> {
  return tool("etcdctl", `--endpoints=${url}`, "--dial-timeout=2m", "--command-timeout=2m", ...args);
}

/** Starts an etcd that stops with the test, and returns its URL. */
export async function startEtcd(options?: EtcdOptions): Promise<string> {
  const etcd = await EtcdProcess.start(options);
  onTestFinished(() => etcd.stop());
  return etcd.url;
}

/** Imports `etcd.db` in `folder` as the member `a`. */
export function startImport(folder: string, ...flags: string[]): Program {
  const member = ["--data", join(folder, "a"), "--name", "a", "--address", "127.0.0.1:7400"];
  const program = new Program([
    process.execPath,
    MAIN,
    "import",
    "--from-etcd",
    join(folder, "etcd.db"),
    ...member,
    ...flags,
  ]);
  onTestFinished(() => void program.child.kill("SIGKILL"));
  return program;
}

/** A TCP proxy to `target`. It drops all connections while the work given to `outage` runs. */
export async function startProxy(
  target: string,
): Promise<{ url: string; outage(work: () => Promise<void>): Promise<void> }> {
  const sockets: Socket[] = [];
  let isDown = false;
  const server = createServer((socket) => {
    sockets.push(socket);
    if (isDown) socket.destroy();
    else pipeline(socket, connect(Number(new URL(target).port), "127.0.0.1"), socket, () => {});
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async outage(work) {
      isDown = true;
      for (const socket of sockets.splice(0)) socket.destroy();
      await work();
      isDown = false;
    },
  };
}
