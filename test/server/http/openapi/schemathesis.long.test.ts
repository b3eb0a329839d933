import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { run } from "../../../../tools/programs.ts";
import { findTool } from "../../../../tools/install/path.ts";
import { SeparateMembers } from "../../../harness/process/separate-members.ts";

/** The seed is fixed, so that a failure comes from a change. Set these two to search further. */
const { SYNOD_OPENAPI_SEED: seed = "1", SYNOD_OPENAPI_EXAMPLES: examples = "25" } = process.env;

/** The document leaves room for the fields of later releases. This release must send only those that it lists. */
function closeObjects(_name: string, part: { readonly type?: unknown; readonly properties?: object } | null): unknown {
  return part?.type === "object" && "properties" in part ? { ...part, additionalProperties: false } : part;
}

it.runIf(findTool("schemathesis"))(
  "a member does what its OpenAPI document says (needs schemathesis)",
  { timeout: 900_000 },
  async () => {
    const members = await SeparateMembers.create();
    onTestFinished(() => members.remove());
    const [url = ""] = await members.start(["n1"]);
    await members.bootstrap();
    await expect.poll(async () => (await fetch(`${url}/readyz`)).status).toBe(200);
    const document = await (await fetch(`${url}/v1/openapi.json`)).json();
    await writeFile(join(members.directory, "openapi.json"), JSON.stringify(document, closeObjects));

    const config = `--config-file=${join(import.meta.dirname, "schemathesis.toml")}`;
    const flags = [`--url=${url}`, "--checks=all", `--seed=${seed}`, `--max-examples=${examples}`];
    const env = {
      ...process.env,
      SCHEMATHESIS_HOOKS: "hooks",
      PYTHONPATH: import.meta.dirname,
      PYTHONDONTWRITEBYTECODE: "1",
    };
    const report = await run("schemathesis", [config, "run", "openapi.json", ...flags], {
      cwd: members.directory,
      env,
    });
    console.log(report);

    expect(report).toMatch(/Selected: (\d+)\/\1\s+Tested: \1\b/);
    expect((await fetch(`${url}/readyz`)).status).toBe(200);
  },
);
