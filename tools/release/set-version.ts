// `npm run release set-version VERSION` writes the version into the files that cannot read it from package.json.
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { exitWith, ROOT, run } from "../programs.ts";

const NUMBER = "(0|[1-9]\\d*)";
/** SemVer that also fits an image's tag and a label of Kubernetes, so it has no `+build`. */
const ANY_VERSION = `${NUMBER}(\\.${NUMBER}){2}(-[a-z][a-z\\d]*(\\.${NUMBER})?)?`;
const VALID = new RegExp(`^(?=.{1,40}$)${ANY_VERSION}$`);

/** Other packages can have the same number. So each place names its files, and the text before the version. */
const PLACES = [
  { files: ["package.json", "package-lock.json"], before: /"name": "synod",\s+"version": "/ },
  { files: ["helm/synod/Chart.yaml"], before: /^(?:version|appVersion): / },
  { files: ["helm/synod/crds/*.yaml", "k8s/*/*.yaml"], before: /app\.kubernetes\.io\/version: / },
  {
    files: ["README.md", "docs/{how-to,talk,tutorials}/*.md", "{examples,helm,k8s}/**/*.{md,yaml}"],
    before: /\bsynod:/,
  },
];

/** Returns the files that it has changed. Throws before the first change if the version is not valid. */
async function setVersion(version: string): Promise<string[]> {
  if (!VALID.test(version))
    throw new Error("Give one version, as in `npm run release set-version 1.2.3` or `1.2.3-rc.1`.");
  const read = (file: string): string => readFileSync(join(ROOT, file), "utf8");
  const changed = new Set<string>();
  const replace = (file: string, pattern: RegExp, replacement: string): void => {
    const text = read(file).replace(pattern, replacement);
    if (text === read(file)) return;
    writeFileSync(join(ROOT, file), text);
    changed.add(file);
  };
  for (const { files, before } of PLACES) {
    // After an interrupted run, the files have different versions.
    const pattern = new RegExp(`(?<=${before.source})${ANY_VERSION}`, "gm");
    for (const file of globSync(files, { cwd: ROOT })) replace(file, pattern, version);
  }
  replace("helm/synod/Chart.yaml", /(?<=artifacthub\.io\/prerelease: ")\w+/, String(version.includes("-")));
  // A version of another length can move the line breaks of a paragraph.
  if (changed.size > 0) await run(join(ROOT, "node_modules/.bin/oxfmt"), [...changed], { cwd: ROOT });
  return [...changed];
}

const version = process.argv.slice(2).join(" ");
const { length } = await setVersion(version).catch(exitWith);
console.log(`The version is ${version}, and ${length} files have changed.`);
console.log("A release also needs its section in CHANGELOG.md, and `npm run release fixtures`.");
