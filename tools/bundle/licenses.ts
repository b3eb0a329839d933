import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";

export type File = readonly [path: string, text: string];

const PACKAGE_DIRECTORY = /^.*[\\/]node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/;
/** Some packages contain other libraries without their notices. This directory has those, by the name of the package. */
const MISSING_NOTICES = join(import.meta.dirname, "notices");

function filesIn(directory: string, pattern: RegExp): string[] {
  const files = existsSync(directory) ? readdirSync(directory) : [];
  return files.filter((file) => pattern.test(file)).map((file) => join(directory, file));
}

/**
 * The notices of the libraries that these modules belong to. Their licenses ask that a notice travels with each copy.
 * Each library also gets a package.json, by which SBOM tools and scanners recognise it.
 */
export function licenseFiles(moduleIds: readonly string[]): File[] {
  const directories = new Set(moduleIds.flatMap((id) => PACKAGE_DIRECTORY.exec(id)?.[0] ?? []));
  return [...directories].flatMap((directory): File[] => {
    const { name, version, license, author, homepage } = JSON.parse(
      readFileSync(join(directory, "package.json"), "utf8"),
    );
    const target = `licenses/${name.replace("/", "+")}@${version}`;
    const notices = [directory, join(MISSING_NOTICES, name)].flatMap((each) =>
      filesIn(each, /^(licen[cs]e|notice|copying)/i),
    );
    // A few libraries state their license only there.
    if (notices.length === 0) notices.push(...filesIn(directory, /^readme/i));
    return [
      [`${target}/package.json`, `${JSON.stringify({ name, version, license, author, homepage }, null, 2)}\n`],
      ...notices.map((path): File => [`${target}/${basename(path)}`, readFileSync(path, "utf8")]),
    ];
  });
}

/** Writes the `licenseFiles` of these modules into `directory`, and returns them. */
export function writeLicenses(directory: string, moduleIds: readonly string[]): File[] {
  const files = licenseFiles(moduleIds);
  for (const [name, text] of files) {
    mkdirSync(join(directory, dirname(name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  return files;
}

/** Every page embeds these. They are no modules, so the bundler does not name them. */
const FONTS = ["@fontsource/young-serif", "@fontsource-variable/figtree"];

/** Writes a page and its license files. The page embeds the licenses too, because people share it as one file. */
export function writePage(path: string, html: string, moduleIds: readonly string[]): void {
  const fonts = FONTS.map((name) => join(import.meta.dirname, "../../node_modules", name));
  const files = writeLicenses(dirname(path), [...moduleIds, ...fonts]);
  const notices = files.filter(([name]) => !name.endsWith(".json")).flat();
  writeFileSync(path, `${html}<!--\n${notices.join("\n").replaceAll("-->", "")}-->\n`);
}
