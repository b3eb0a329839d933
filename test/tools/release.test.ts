import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { inTemporaryDirectory, ROOT, run } from "../../tools/programs.ts";
import { build } from "../../tools/release/build.ts";
import { imageReference, planRelease, releaseNotes } from "../../tools/release/plan.ts";
import { publish } from "../../tools/release/publish.ts";

const FORK = { GITHUB_REPOSITORY: "Team/Fork", GITHUB_SERVER_URL: "https://example.com" };

it("a release takes its names from the repository, and its notes from the changelog", () => {
  const plan = planRelease("1.2.3", FORK);
  expect(imageReference(plan)).toBe("ghcr.io/team/fork:1.2.3");
  expect(releaseNotes(plan, "## 1.2.30\nnew\n## 1.2.3 (today)\n\n[a](./a.md)\n## 1.2.2\nold")).toBe(
    "[a](https://example.com/Team/Fork/blob/v1.2.3/a.md)\n",
  );
});

it("a pre-release takes its own notes, or else those of its version", () => {
  const notes = (version: string) => releaseNotes(planRelease(version, {}), "## 1.2.3\nall\n## 1.2.3-rc.1\nown\n");
  expect([notes("1.2.3-rc.1"), notes("1.2.3-rc.2")]).toEqual(["own\n", "all\n"]);
});

it("a release refuses a tag of another version", () => {
  const tag = { ...FORK, GITHUB_REF_TYPE: "tag", GITHUB_REF_NAME: "v1.2.4" };
  expect(() => planRelease("1.2.3", tag)).toThrow("The tag is v1.2.4, but package.json has the version 1.2.3.");
});

it("a release takes only a scope that npm accepts", () => {
  expect(planRelease("1.2.3", { NPM_SCOPE: "@Team" }).npmScope).toBe("team");
  expect(() => planRelease("1.2.3", { NPM_SCOPE: "@team/synod" })).toThrow("NPM_SCOPE must be a name");
});

it("a release neither clears nor publishes a directory with other files", () =>
  inTemporaryDirectory(async (directory) => {
    writeFileSync(join(directory, "diary"), "");
    await expect(build(directory, ["amd64"])).rejects.toThrow("has diary, which is no artifact");
    await expect(publish(directory)).rejects.toThrow("has no finished build");
    expect(readdirSync(directory)).toEqual(["diary"]);
  }));

/** Runs a step on a finished build, with shell scripts in place of the programs. */
function runStep(step: string, programs: Record<string, string>): Promise<string> {
  return inTemporaryDirectory((cwd) => {
    writeFileSync(join(cwd, "release.json"), JSON.stringify(planRelease("1.2.3", FORK)));
    writeFileSync(join(cwd, "SHA256SUMS"), "");
    for (const [name, script] of Object.entries({ sha256sum: "", ...programs }))
      writeFileSync(join(cwd, name), `#!/bin/sh\n${script}`, { mode: 0o755 });
    const env = { PATH: cwd, SYNOD_TOOLS: cwd };
    return run(process.execPath, [join(ROOT, "tools/release/main.ts"), step, "--directory=."], { cwd, env });
  });
}

it.each([
  ["uploads a new version", "echo manifest unknown; exit 2", "upload began"],
  ["uploads a new image", "echo name unknown; exit 2", "upload began"],
  ["uploads nothing if the registry fails", "echo 503 Service Unavailable; exit 1", "503 Service Unavailable"],
  ["uploads the same image again", "echo ours", "upload began"],
  ["keeps the image of another build", "echo theirs", "Another build has published ghcr.io/team/fork:1.2.3"],
])("a release %s", async (_, registry, message) => {
  const skopeo = `case $3 in docker:*) ${registry};; oci-archive:*) echo ours;; *) echo upload began; exit 1;; esac`;
  await expect(runStep("--publish", { skopeo })).rejects.toThrow(message);
});
