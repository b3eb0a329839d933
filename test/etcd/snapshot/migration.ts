import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { onTestFinished } from "vitest";
import { Program } from "../../harness/program.ts";
import { type EtcdOptions, EtcdProcess } from "../etcd-process.ts";
import { MAIN } from "../../harness/paths.ts";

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

/** Imports `etcd.db` in `directory` as the member `a`. */
export function startImport(directory: string): Program {
  const member = ["--data", join(directory, "a"), "--name", "a", "--address", "127.0.0.1:7400"];
  const program = new Program([process.execPath, MAIN, "import", "--from-etcd", join(directory, "etcd.db"), ...member]);
  onTestFinished(() => void program.child.kill("SIGKILL"));
  return program;
}
