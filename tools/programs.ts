import { spawn, type SpawnOptions } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";

export const ROOT = join(import.meta.dirname, "..");

/** Runs a program, and returns its standard output. If it fails, the error has all that it printed. */
export async function run(program: string, args: readonly string[], options: SpawnOptions = {}): Promise<string> {
  const child = spawn(program, args, { ...options, stdio: ["ignore", "pipe", "pipe"] });
  await once(child, "spawn").catch((cause: Error) => {
    throw new Error(`${program} does not start (${cause.message}). See "Tools" in CONTRIBUTING.md.`);
  });
  const [output, errors, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
  if (code !== 0) throw new Error(`${program} ${args.join(" ")} failed:\n${output}${errors}`);
  return output.trim();
}

export async function inTemporaryDirectory<Result>(use: (directory: string) => Promise<Result>): Promise<Result> {
  const directory = await mkdtemp(join(tmpdir(), "synod-"));
  return use(directory).finally(() => rm(directory, { recursive: true, force: true }));
}

/** Ends a script with the message, and without a stack trace. */
export function exitWith(error: Error): never {
  console.error(error.message);
  process.exit(1);
}
