// Installs a release as its users do, outside the clone. The source is a file of the build, or a registry.
import { deepEqual, equal } from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { inTemporaryDirectory, run } from "../programs.ts";
import { imageReference, PACKAGES, type Plan } from "./plan.ts";

const WRITE = `import { SynodClient } from "synod-client";
await using client = new SynodClient({ endpoints: [process.argv[2]] });
await client.put("greeting", "hello");
`;

const START = `import { startCluster } from "synod-replica/testing";
await using cluster = await startCluster();
await cluster.client.put("greeting", "hello");
`;

/** npm scans a new version for some minutes before it offers it. Returns the source to install it from. */
export async function waitForNpm(spec: string): Promise<string> {
  for (let minute = 0; minute < 30; minute++) {
    if (await run("npm", ["view", spec, "version"]).catch(() => "")) break;
    console.log(`npm does not offer ${spec} yet.`);
    await sleep(60_000);
  }
  return `npm:${spec}`;
}

/** Installs the packages in a new project and starts a cluster. The client writes a key, and the command reads it. */
export function tryPackages(plan: Plan, sourceOf: (name: string) => string | Promise<string>): Promise<void> {
  return inTemporaryDirectory(async (cwd) => {
    await writeFile(join(cwd, "package.json"), "{}");
    await writeFile(join(cwd, "write.mjs"), WRITE);
    await writeFile(join(cwd, "start.mjs"), START);
    const specs = await Promise.all(PACKAGES.map(async (name) => `${name}@${await sourceOf(name)}`));
    await run("npm", ["install", "--no-audit", "--no-fund", ...specs], { cwd });
    await run(process.execPath, ["start.mjs"], { cwd });
    const synod = join(cwd, "node_modules", ".bin", "synod");
    equal(await run(synod, ["--version"], { cwd }), plan.version);
    const cluster = spawn(synod, ["dev", "--nodes=1", "--port=0"], { cwd, stdio: ["ignore", "pipe", "inherit"] });
    const ended = once(cluster, "close");
    try {
      const endpoint = await printedAddress(cluster.stdout);
      await run(process.execPath, ["write.mjs", endpoint], { cwd });
      equal(await run(synod, ["kv", "get", "greeting", "--endpoint", endpoint], { cwd }), "hello");
    } finally {
      cluster.kill();
      await ended;
    }
  });
}

function printedAddress(output: NodeJS.ReadableStream): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = "";
    output.on("data", (chunk) => {
      text += chunk;
      const address = /curl (http:\S+)\/v1\//.exec(text)?.[1];
      if (address !== undefined) resolve(address);
    });
    output.on("end", () => reject(new Error(`synod dev has ended:\n${text}`)));
  });
}

/** Installs the chart with its defaults on the cluster of kubectl's context. Its test writes and reads a key. */
export function tryChart(plan: Plan, source: string, namespace: string): Promise<void> {
  return inTemporaryDirectory(async (cwd) => {
    const call = (program: string, ...args: string[]): Promise<string> =>
      run(program, [...args, "-n", namespace], { cwd });
    await call("helm", "install", "synod", source, "--version", plan.version, "--create-namespace", "--wait");
    await call("kubectl", "wait", "--for=condition=Reconciling=false", "synod/synod", "--timeout=5m");
    await call("helm", "test", "synod");
    const images = await call("kubectl", "get", "pods", "--output=jsonpath={.items[*].spec.containers[*].image}");
    deepEqual([...new Set(images.split(" "))], [imageReference(plan)]);
  });
}
