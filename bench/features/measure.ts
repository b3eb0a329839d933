import { fork } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { delimiter, join } from "node:path";
import { SynodClient } from "synod";
import { inTemporaryDirectory, ROOT, run } from "../../tools/programs.ts";
import { base64, call } from "../systems/etcd-http.ts";
import { type Commands, entryAt, type Feature, repeat } from "./feature.ts";
import { countTraffic } from "./traffic.ts";

const BATCH = 100;

/** A running cluster. */
export interface Target {
  readonly name: "synod" | "etcd";
  readonly url: string;
  /** The CPU time of its members so far. */
  cpuSeconds(): number;
}

interface Outcome {
  readonly clientMs: number;
  readonly peakMib: number;
  readonly items?: number;
  readonly remark?: string;
}

/** The costs of one item. Only `peakMib` is the client's whole memory. */
export interface Costs extends Omit<Outcome, "items"> {
  readonly membersMs: number;
  readonly bytes: number;
  readonly roundTrips: number;
}

/**
 * Copies the package into `directory`, and returns variables with which a shell finds its command. The command of a
 * clone would first check all its sources.
 */
export function installCommand(directory: string): NodeJS.ProcessEnv {
  mkdirSync(join(directory, "bin"), { recursive: true });
  for (const name of ["bin", "dist", "package.json"])
    cpSync(join(ROOT, name), join(directory, name), { recursive: true });
  symlinkSync(join(ROOT, "node_modules"), join(directory, "node_modules"));
  symlinkSync("synod.mjs", join(directory, "bin", "synod"));
  // Extra certificates would take each start of Node.js longer than most commands.
  return { ...process.env, NODE_EXTRA_CA_CERTS: "", PATH: join(directory, "bin") + delimiter + process.env["PATH"] };
}

/** Measures a feature on an emptied cluster. `env` comes from `installCommand`. */
export async function measure(feature: Feature, size: number, target: Target, env: NodeJS.ProcessEnv): Promise<Costs> {
  await (target.name === "synod" ? prepareSynod : prepareEtcd)(target.url, feature.given, size);
  using traffic = await countTraffic(target.url);
  let startSeconds = 0;
  const begin = (): void => void ([traffic.bytes, traffic.roundTrips, startSeconds] = [0, 0, target.cpuSeconds()]);
  const job = feature[target.name];
  const variables = { ...env, N: String(size), SYNOD_ENDPOINT: traffic.url, ETCDCTL_ENDPOINTS: traffic.url };
  let membersMs = 0;
  const {
    items = size,
    clientMs,
    ...rest
  } = await inTemporaryDirectory((cwd) =>
    (typeof job === "object"
      ? runCommands(job, { cwd, env: variables }, begin)
      : runProgram([feature.id, target.name, String(size), traffic.url], cwd, begin)
    ).finally(() => (membersMs = 1_000 * (target.cpuSeconds() - startSeconds))),
  );
  const [bytes, roundTrips] = [traffic.bytes / items, traffic.roundTrips / items];
  return { ...rest, clientMs: clientMs / items, membersMs: membersMs / items, bytes, roundTrips };
}

async function runCommands(
  { before = ":", line }: Commands,
  options: { cwd: string; env: NodeJS.ProcessEnv },
  begin: () => void,
): Promise<Outcome> {
  await run("sh", ["-ec", `{ ${before}; } > /dev/null`], options);
  begin();
  await run("time", ["-o", "time", "-f", "%U %S %M", "sh", "-ec", `{ ${line}; } > /dev/null`], options);
  const [user = 0, kernel = 0, peakKib = 0] = readFileSync(join(options.cwd, "time"), "utf8").split(" ").map(Number);
  return { clientMs: 1_000 * (user + kernel), peakMib: peakKib / 1024 };
}

async function runProgram(args: readonly string[], cwd: string, begin: () => void): Promise<Outcome> {
  const child = fork(join(import.meta.dirname, "program-main.ts"), args, { cwd, execArgv: [] });
  let outcome: Outcome | undefined;
  child.on("message", (message) => {
    if (message !== "begin") return void (outcome = message as Outcome);
    begin();
    child.send("begun");
  });
  await once(child, "close");
  if (outcome === undefined) throw new Error(`The program for ${args.join(" ")} has failed.`);
  return outcome;
}

/** Calls `write` with the entries below `size`, in batches. */
function fill(size: number, write: (entries: ReturnType<typeof entryAt>[]) => unknown): Promise<void> {
  const batchAt = (from: number) => Array.from({ length: Math.min(BATCH, size - from) }, (_, at) => entryAt(from + at));
  return repeat(size / BATCH, (batch) => write(batchAt(batch * BATCH)), 4);
}

async function prepareSynod(url: string, given: Feature["given"], size: number): Promise<void> {
  await using client = new SynodClient({ endpoints: [url], credentials: false });
  const { leases } = await client.leases();
  // A lease may expire meanwhile.
  await repeat(leases.length, (index) => client.revokeLease(leases[index]?.id ?? "").catch(() => {}), BATCH);
  await client.delete({ allKeys: true }, { ownKeys: true });
  await client.compact((await client.put("start", "")).revision);
  if (given === "keys")
    await fill(size, (entries) => client.transaction({ then: entries.map(([put, value]) => ({ put, value })) }));
  if (given === "locks")
    await repeat(size, (index) => call(url, "/v1/locks/acquire", { name: entryAt(index)[0], ttlMs: 600_000 }), BATCH);
}

async function prepareEtcd(url: string, given: Feature["given"], size: number): Promise<void> {
  await call(url, "/v3/kv/deleterange", { key: base64("\0"), range_end: base64("\0") });
  const { header } = await call<{ header: { revision: string } }>(url, "/v3/kv/put", { key: base64("start") });
  await call(url, "/v3/kv/compaction", { revision: header.revision, physical: true });
  // A snapshot would otherwise have the free pages of earlier measurements.
  await call(url, "/v3/maintenance/defragment", {});
  const putOf = ([key, value]: readonly [string, string]) => ({
    request_put: { key: base64(key), value: base64(value) },
  });
  if (given === "keys") await fill(size, (entries) => call(url, "/v3/kv/txn", { success: entries.map(putOf) }));
}
