import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { ROOT } from "../../harness/paths.ts";

/** Exit code of `test/docs/tla/check-model.ts` if there is no Java or no checker. */
const CANNOT_RUN = 77;
/** Only a safeguard against hanging. It takes a few minutes on two idle cores, and took 44 on two busy ones. */
const MODEL_MS = 60 * 60_000;

const DIRECTORY = join(import.meta.dirname, "../../../docs/tla");
const NAMES = readdirSync(DIRECTORY)
  .filter((file) => file.endsWith(".cfg"))
  .map((file) => file.slice(0, -".cfg".length));
/** Mistakes that must be covered: rules 1, 2, 3, 5a, 12, and both traces of rule 16. */
const DEMANDED = ["plant-1", "plant-2", "plant-3", "plant-5a", "plant-12-hidden", "plant-16a", "plant-16b"];
/** Each mistake is found with the constants of one of these configurations. */
const SOUND = ["sound", "sound-one-slot", "sound-plain"];

it("holds as designed, and violates Agreement with each planted mistake", { timeout: MODEL_MS }, async ({ skip }) => {
  expect(NAMES).toEqual(expect.arrayContaining([...DEMANDED, ...SOUND]));
  const check = spawn(process.execPath, [join(ROOT, "test/docs/tla/check-model.ts")], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  let output = "";
  check.stdout.setEncoding("utf8").on("data", (text: string) => {
    output += text;
    process.stdout.write(text);
  });
  const [code] = (await once(check, "close")) as [number | null];
  skip(code === CANNOT_RUN, output.trim());

  for (const name of NAMES) {
    const verdict = name.startsWith("plant-") ? "violates Agreement in \\d+ states" : "holds";
    expect(output).toMatch(
      new RegExp(`^ok {3}${name}: ${verdict}; \\d+ states, [1-9]\\d* distinct, depth [1-9]\\d*,`, "mu"),
    );
  }
  expect(output).toContain("model: all as expected");
  expect(code).toBe(0);
});
