import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ROOT } from "../harness/paths.ts";

const IMAGES = join(ROOT, "docs/images");
const MAX_BYTES = 12 * 1024;

const directory = mkdtempSync(join(tmpdir(), "synod-drawings-"));
const drawings = JSON.parse(readFileSync(join(IMAGES, "drawings.json"), "utf8")) as { file: string }[];
const documents = ["README.md", "docs/explanation/protocol.md"]
  .map((file) => readFileSync(join(ROOT, file), "utf8"))
  .join("\n");

beforeAll(() => void execFileSync(process.execPath, [join(ROOT, "tools/web/drawings.ts"), directory]));
afterAll(() => rmSync(directory, { recursive: true }));

describe.each(drawings)("the drawing $file", ({ file }) => {
  it("shows what its scenario does today: `npm run generate drawings` writes it again", () => {
    expect(readFileSync(join(IMAGES, file), "utf8")).toBe(readFileSync(join(directory, file), "utf8"));
  });

  it("is small, and part of a document", () => {
    expect(readFileSync(join(IMAGES, file)).length).toBeLessThan(MAX_BYTES);
    expect(documents).toContain(`/images/${file})`);
  });
});
