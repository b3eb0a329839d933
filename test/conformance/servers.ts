import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ROOT, run } from "../../tools/programs.ts";
import { provide } from "../../tools/install/install.ts";

export const SERVERS = ["synod", "etcd"] as const;
export type Server = (typeof SERVERS)[number];

export const REFERENCE = "3.7";

async function referenceTool(program: string): Promise<string> {
  const path = await provide(program);
  const version = await run(path, [program === "etcd" ? "--version" : "version"]);
  if (!version.includes(`: ${REFERENCE}.`)) throw new Error(`${path} is not version ${REFERENCE}. Take it off PATH.`);
  return path;
}

const quoted = (word: string): string => `'${word.replaceAll("'", String.raw`'\''`)}'`;

/** Fills the directory `bin` with `etcdctl`, `etcdutl`, and the server under the name `etcd`. */
export async function install(server: Server, bin: string): Promise<void> {
  await mkdir(bin);
  for (const program of ["etcdctl", "etcdutl"]) await symlink(await referenceTool(program), join(bin, program));
  if (server === "etcd") return symlink(await referenceTool("etcd"), join(bin, "etcd"));
  const synod = [process.execPath, join(ROOT, "bin", "synod.mjs")].map(quoted).join(" ");
  const script = [
    "#!/bin/sh",
    // synod has no proxies. It tells its users to run those of etcd in front of it, so the tests do that too.
    `case $1 in gateway | grpc-proxy) exec ${quoted(await referenceTool("etcd"))} "$@" ;; esac`,
    `exec ${synod} etcd "$@"\n`,
  ];
  await writeFile(join(bin, "etcd"), script.join("\n"), { mode: 0o755 });
}
