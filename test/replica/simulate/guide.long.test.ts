import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { ROOT } from "../../../tools/programs.ts";
import { BLOCKS } from "../../docs/snippets/blocks.ts";

const [program = "", story = ""] = BLOCKS.filter(({ page }) => page === "docs/how-to/simulate.md").map(
  ({ code }) => code,
);

function run(code: string): { status: number | null; stdout: string } {
  const input = code
    .replace("synod-replica/", "synod/")
    .replace("synod-replica", "synod/replica")
    .replace("invariant:", "seed: 1, $&");
  const flags = ["--conditions=synod-source", "--input-type=module-typescript"];
  return spawnSync(process.execPath, flags, { cwd: ROOT, input, encoding: "utf8" });
}

test("the guide's test fails with the guide's story", () => {
  const { status, stdout } = run(program);
  const words = (text: string): string => text.replace(/[\d…\s]+/g, " ").trim();
  expect(words(stdout)).toContain(words(story));
  expect(status).toBe(1);
});

test("it passes once apply checks the balance", () => {
  const check = 'if (state.balance < withdraw) throw new Error("Too little money.");';
  expect(run(program.replace("state.balance -=", `${check} $&`))).toMatchObject({ status: 0 });
});
