import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const PACKAGE_FOLDER = /^.*[\\/]node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/;

/**
 * The notices of the libraries that these modules belong to. Their licenses ask that a notice travels with each copy.
 * Each library also gets a package.json, by which SBOM tools and scanners recognise it.
 */
export function licenseFiles(moduleIds) {
  const folders = new Set(moduleIds.flatMap((id) => PACKAGE_FOLDER.exec(id)?.[0] ?? []));
  return [...folders].flatMap((folder) => {
    const read = (file) => readFileSync(join(folder, file), "utf8");
    const { name, version, license, author, homepage } = JSON.parse(read("package.json"));
    const target = `licenses/${name.replace("/", "+")}@${version}`;
    const notices = readdirSync(folder).filter((file) => /^(licen[cs]e|notice|copying)/i.test(file));
    return [
      [`${target}/package.json`, `${JSON.stringify({ name, version, license, author, homepage }, null, 2)}\n`],
      ...notices.map((file) => [`${target}/${file}`, read(file)]),
    ];
  });
}
