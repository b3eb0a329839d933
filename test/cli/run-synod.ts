import { spawn } from "node:child_process";
import { buffer, text } from "node:stream/consumers";
import { MAIN } from "../harness/paths.ts";

interface Ended {
  readonly code: number | null;
  readonly output: Buffer;
  readonly errors: string;
}

/** Runs `synod` on the member at `url`. Standard input is empty unless `input` is given. */
export async function runSynod(url: string, args: readonly string[], input: string | Uint8Array = ""): Promise<Ended> {
  const child = spawn(process.execPath, [MAIN, ...args], { env: { ...process.env, SYNOD_ENDPOINT: url } });
  const ended = new Promise<number | null>((resolve) => child.once("close", resolve));
  child.stdin.end(input);
  const [output, errors] = await Promise.all([buffer(child.stdout), text(child.stderr)]);
  return { code: await ended, output, errors };
}

export const kv: typeof runSynod = (url, args, input) => runSynod(url, ["kv", ...args], input);
