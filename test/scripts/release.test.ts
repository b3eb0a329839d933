import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { inTemporaryFolder } from "../../scripts/programs.ts";
import { build } from "../../scripts/release/build.ts";
import { imageReference, planRelease, releaseNotes } from "../../scripts/release/plan.ts";
import { publish } from "../../scripts/release/publish.ts";

const FORK = { GITHUB_REPOSITORY: "Team/Fork", GITHUB_SERVER_URL: "https://example.com" };

it("a release takes its names from the repository, and its notes from the changelog", () => {
  const plan = planRelease("1.2.3", FORK);
  expect(imageReference(plan)).toBe("ghcr.io/team/fork:1.2.3");
  expect(releaseNotes(plan, "## 1.2.30\nnew\n## 1.2.3 (today)\n\n[a](./a.md)\n## 1.2.2\nold")).toBe(
    "[a](https://example.com/Team/Fork/blob/v1.2.3/a.md)\n",
  );
});

it("a release refuses a tag of another version", () => {
  const tag = { ...FORK, GITHUB_REF_TYPE: "tag", GITHUB_REF_NAME: "v1.2.4" };
  expect(() => planRelease("1.2.3", tag)).toThrow("The tag is v1.2.4, but package.json has the version 1.2.3.");
});

it("a release takes only a scope that npm accepts", () => {
  expect(planRelease("1.2.3", { NPM_SCOPE: "@Team" }).npmScope).toBe("team");
  expect(() => planRelease("1.2.3", { NPM_SCOPE: "@team/synod" })).toThrow("NPM_SCOPE must be a name");
});

it("a release neither clears nor publishes a folder with other files", () =>
  inTemporaryFolder(async (folder) => {
    writeFileSync(join(folder, "diary"), "");
    await expect(build(folder, ["amd64"])).rejects.toThrow("has diary, which is no artifact");
    await expect(publish(folder)).rejects.toThrow("has no finished build");
    expect(readdirSync(folder)).toEqual(["diary"]);
  }));
