import { spawnSync } from "node:child_process";
import { availableParallelism, cpus } from "node:os";
import { join } from "node:path";

/** The code, the programs and the machine of a run. */
export interface Setting {
  readonly startedAt: string;
  /** Null if the code differs from every commit. */
  readonly commit: string | null;
  readonly command: string;
  readonly node: string;
  readonly etcd: string;
  readonly etcdTool: string;
  readonly cores: number;
  readonly cpu: string;
}

const CODE = ["src", "bin", "bench", "tools/bundle", "package-lock.json", ":!*.md", ":!bench/report/published.json"];

export function readSetting(flags: readonly string[]): Setting {
  const isCommitted = outputOf("git", "status", "--porcelain", "--", ...CODE) === "";
  const toolBuild = outputOf("go", "version", "-m", outputOf("which", "benchmark"));
  return {
    startedAt: new Date().toISOString(),
    commit: (isCommitted && outputOf("git", "rev-parse", "--short=8", "HEAD")) || null,
    command: flags.length === 0 ? "npm run bench" : `npm run bench -- ${flags.join(" ")}`,
    node: process.versions.node,
    etcd: /Version: (\S+)/.exec(outputOf("etcd", "--version"))?.[1] ?? "unknown",
    etcdTool: /etcd\/v3\tv(\S+)/.exec(toolBuild)?.[1] ?? "unknown",
    cores: availableParallelism(),
    cpu: cpus()[0]?.model.trim() ?? "unknown",
  };
}

export function describeSetting({ startedAt, commit, command, node, etcd, etcdTool, cores, cpu }: Setting): string {
  return [
    `- Code: ${commit === null ? "not committed" : `commit \`${commit}\``}, measured on ${startedAt.slice(0, 10)}`,
    `- Command: \`${command}\``,
    `- Programs: Node.js ${node}, etcd ${etcd}, and its \`benchmark\` tool ${etcdTool}`,
    `- Machine: ${cores} cores, ${cpu}`,
  ].join("\n");
}

/** It is empty if the program is missing. */
function outputOf(program: string, ...args: string[]): string {
  return spawnSync(program, args, { cwd: join(import.meta.dirname, "../.."), encoding: "utf8" }).stdout?.trim() ?? "";
}
