import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { keyName } from "../load/payload.ts";
import { KEY_SPACE, LARGE_STORE_PREFIX, type Workload, VALUE_BYTES } from "../workloads.ts";
import { base64, call } from "./etcd-http.ts";
import type { LoadMeasurement } from "./system.ts";

const run = promisify(execFile);
const ROOT = { name: "root", password: "benchmark" };
const LOGIN = ["--user", `${ROOT.name}:${ROOT.password}`];

/** Whether `etcd`, its `benchmark` tool and `go` are on PATH. */
export async function findEtcd(): Promise<boolean> {
  try {
    await Promise.all([run("etcd", ["--version"]), run("benchmark", ["--help"]), run("go", ["version"])]);
    return true;
  } catch {
    return false;
  }
}

/** Turns on etcd's authentication. Its one user has all permissions, like the token of a secure local synod. */
export async function requireLogin(url: string): Promise<void> {
  await call(url, "/v3/auth/user/add", ROOT);
  await call(url, "/v3/auth/user/grant", { user: ROOT.name, role: "root" });
  await call(url, "/v3/auth/enable", {});
}

/** Runs etcd's own load generator once. With a CA, it uses TLS and logs in. */
export async function runEtcdBenchmark(
  workload: Workload,
  ops: number,
  urls: readonly string[],
  caFile: string | null = null,
): Promise<LoadMeasurement> {
  const common = [
    "--endpoints",
    ...(caFile === null
      ? [urls.join(",")]
      : [urls.join(",").replaceAll("http:", "https:"), "--cacert", caFile, ...LOGIN]),
    "--conns",
    String(workload.connections),
    "--clients",
    String(workload.clients),
    "--precise",
  ];
  const work = [...(await commandOf(workload, urls)), "--total", String(ops)];
  return runBenchmarkTool([...work, ...common]);
}

/** Runs the tool with these arguments, and returns its last summary. `watch` prints two. */
export async function runBenchmarkTool(args: readonly string[]): Promise<LoadMeasurement> {
  const { stdout } = await run("benchmark", args, { maxBuffer: 16 * 1024 * 1024 });
  return parse(stdout.slice(Math.max(0, stdout.lastIndexOf("Summary:"))));
}

async function commandOf({ op }: Workload, urls: readonly string[]): Promise<string[]> {
  switch (op) {
    case "put":
      return ["put", "--val-size", String(VALUE_BYTES), "--key-size", "8", "--key-space-size", String(KEY_SPACE)];
    case "read":
      return ["range", await readKey(urls), "--consistency", "l"];
    case "renew":
      return ["lease-keepalive"];
    case "page":
      return ["range", LARGE_STORE_PREFIX, "m", "--limit", "1000", "--consistency", "l"];
    case "flood":
    case "transaction":
      throw new Error(`etcd's tool cannot measure a ${op}`);
  }
}

let writtenFor: string | null = null;

/** Returns the key for reads, and writes it before the first use. */
async function readKey(urls: readonly string[]): Promise<string> {
  const [url = ""] = urls;
  if (writtenFor !== url)
    await call(url, "/v3/kv/put", { key: base64(keyName(0)), value: base64("v".repeat(VALUE_BYTES)) });
  writtenFor = url;
  return keyName(0);
}

function parse(output: string): LoadMeasurement {
  const number = (pattern: RegExp): number => Number(pattern.exec(output)?.[1] ?? NaN);
  const failures = [...output.matchAll(/^\s+\[(\d+)\]\s/gm)].reduce((sum, match) => sum + Number(match[1]), 0);
  const measured = {
    opsPerSecond: number(/Requests\/sec:\s+([\d.e+-]+)/),
    p50Ms: number(/50% in ([\d.e+-]+) secs/) * 1_000,
    p99Ms: number(/99% in ([\d.e+-]+) secs/) * 1_000,
    failures,
  };
  if (Number.isNaN(measured.opsPerSecond)) throw new Error(`etcd's benchmark tool printed no result:\n${output}`);
  return measured;
}
