import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, it } from "vitest";
import { MAIN } from "../harness/paths.ts";

it("finishes successfully if its output is closed early", async () => {
  const child = spawn(process.execPath, [MAIN, "--help"], { stdio: ["ignore", "pipe", "pipe"] });
  child.stdout.destroy();
  let complaints = "";
  child.stderr.on("data", (bytes: Buffer) => (complaints += bytes.toString()));
  const [code] = (await once(child, "close")) as [number | null];
  expect(complaints).toBe("");
  expect(code).toBe(0);
});
