import { execFile } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { buildGoProgram, hasGo } from "../../support/go-program.ts";
import { TestServer } from "./test-server.ts";

it.skipIf(!hasGo())("passes h2spec (needs `go` on PATH)", async () => {
  const h2spec = await buildGoProgram(join(import.meta.dirname, "h2spec"), "github.com/summerwind/h2spec/cmd/h2spec");
  const { port } = await TestServer.start();
  const output = await new Promise<string>((resolve) => {
    execFile(h2spec, ["--strict", "--timeout=5", `--port=${port}`], (_, stdout, stderr) => resolve(stdout + stderr));
  });
  expect(output.split("Failures:").at(-1)).toContain("146 tests, 146 passed, 0 skipped, 0 failed");
});
