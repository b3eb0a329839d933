import { beforeAll, expect, it } from "vitest";
import { VERSION } from "../../src/server/process/version.ts";
import { ROOT } from "../../tools/programs.ts";
import { RELEASES } from "../../tools/release/table.ts";
import { HAS_HELM } from "../chart/helm.ts";
import { privateClone } from "../support/private-clone.ts";

const NEXT = "98.76.54-beta.32";
const NODE = `"${process.execPath}"`;
const SET = `${NODE} tools/release/set-version.ts`;
/** These speak of earlier versions, or of other packages. */
const KEPT = ["CHANGELOG.md", "docs/decisions", "test/releases", "site/package-lock.json", "*go.sum", "*go.mod"];

const { type } = privateClone();
beforeAll(() => type(`ln -s "${ROOT}/node_modules" . && git init -q && git add . && ${SET} ${NEXT}`));

it("leaves no image, chart or label of the old version", async () => {
  const old = `(synod[:@-]|ersion: |Tag: )${VERSION.replaceAll(".", "[.-]")}`;
  expect(await type(`git grep -E '${old}' -- ${KEPT.map((path) => `':!${path}'`).join(" ")} || [ $? = 1 ]`)).toBe("");
  expect(await type("cat helm/synod/Chart.yaml")).toContain('prerelease: "true"');
});

it("touches no history, no fixture and no other package", async () => {
  expect(await type(`git diff --numstat -- package-lock.json '${KEPT.join("' '")}'`)).toBe("2\t2\tpackage-lock.json");
});

it.runIf(HAS_HELM)("writes what the generator of the manifests writes (needs helm)", async () => {
  const before = await type("git diff");
  expect(await type(`${NODE} tools/k8s/generate.ts > /dev/null && git diff`)).toBe(before);
});

it("cannot be released without its notes and its fixtures", async () => {
  const release = `GITHUB_REF_TYPE= ${NODE} tools/release/main.ts --dry-run`;
  await expect(type(release)).rejects.toThrow("CHANGELOG.md has no section");
  await expect(type(`echo "## ${NEXT}" >> CHANGELOG.md && ${release}`)).rejects.toThrow(`${NEXT} has no fixtures`);
  await type("git checkout CHANGELOG.md");
});

it.each(["", "v1.2.3", "1.2.3+build", "1.2.3-rc.01"])("refuses the version '%s'", (version) =>
  expect(type(`${SET} ${version}`)).rejects.toThrow("Give one version"),
);

it("finishes a run that changed only package.json", async () => {
  const finished = await type("git diff");
  expect(await type(`git checkout -q -- . ':!package.json' && ${SET} ${NEXT} > /dev/null && git diff`)).toBe(finished);
});

it.each(RELEASES)("cannot make the fixtures of release $version again, although it has no tag", async ({ version }) => {
  await type(`${SET} ${version}`);
  for (const command of ["npm run release fixtures", `${NODE} test/fixtures/main.ts`])
    await expect(type(command)).rejects.toThrow(`Version ${version} is released`);
  expect(await type("git diff --name-only -- test/releases")).toBe("");
});

it("restores every byte on the way back", async () => {
  expect(await type(`${SET} ${VERSION} > /dev/null && git diff`)).toBe("");
});
