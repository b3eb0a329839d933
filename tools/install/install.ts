import { existsSync } from "node:fs";
import { mkdir, rm, symlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { inTemporaryDirectory, run } from "../programs.ts";
import { findTool, linkDirectory, toolDirectory } from "./path.ts";
import { type Tool, TOOLS } from "./table.ts";

/**
 * Installs a program in the version of the table, even if another version is on PATH. Returns its path, or why this
 * system does not get it.
 */
export async function provide(program: string): Promise<string> {
  const tool = TOOLS[program] as Tool;
  if (tool.from === "apt") return findTool(program) ?? installWithApt(program, tool.name);
  if ("linuxOnly" in tool && process.platform !== "linux") return "left out: it needs Linux";
  const link = join(linkDirectory(program, tool.version), program);
  if (existsSync(link)) return link;
  const directory = toolDirectory(program, tool.version);
  // The link comes last, so a directory without it is what an interrupted installation left.
  await rm(directory, { recursive: true, force: true });
  const installed = await install(program, tool, directory);
  if (!existsSync(installed)) throw new Error(`The package ${tool.name} has no program ${program}.`);
  await mkdir(dirname(link));
  await symlink(installed, link);
  return link;
}

/** Returns the path of the program. */
async function install(program: string, tool: Exclude<Tool, { from: "apt" }>, directory: string): Promise<string> {
  const { name, version } = tool;
  const inBin = join(directory, "bin", program);
  switch (tool.from) {
    case "go":
      await compile(tool, inBin);
      return inBin;
    case "npm":
      await run("npm", ["install", "--prefix", directory, `${name}@${version}`]);
      return join(directory, "node_modules", name, tool.file);
    case "pypi":
      await run("python3", ["-m", "venv", directory]);
      await run(join(directory, "bin", "pip"), ["install", `${name}==${version}`]);
      return inBin;
    case "conda-forge":
      await installWithConda(`${name}==${version}`, directory);
      return join(directory, "bin", tool.renames ?? program);
  }
}

async function installWithConda(spec: string, directory: string): Promise<void> {
  const conda = ["micromamba", "mamba", "conda"].find((name) => findTool(name) !== null);
  if (conda === undefined) throw new Error("It comes from conda-forge. Install micromamba, mamba or conda first.");
  await run(conda, ["create", "--yes", "--prefix", directory, "--override-channels", "--channel=conda-forge", spec]);
}

/** `go install` refuses modules with replace directives, so a temporary module depends on the package. */
async function compile({ name, module, version, tags }: Extract<Tool, { from: "go" }>, output: string): Promise<void> {
  if (findTool("go") === null) throw new Error("It is compiled from source. Install Go 1.27 or newer first.");
  await inTemporaryDirectory(async (cwd) => {
    await run("go", ["mod", "init", "tools"], { cwd });
    await run("go", ["get", `${module ?? name}@${version}`], { cwd });
    const flags = ["-mod=mod", "-trimpath", "-ldflags=-s -w", `-tags=${tags ?? ""}`];
    // Link statically, because the tests put Prometheus into an image that has no C library.
    const env = { ...process.env, CGO_ENABLED: "0" };
    await run("go", ["build", ...flags, "-o", output, name], { cwd, env });
  });
}

async function installWithApt(program: string, name: string): Promise<string> {
  if (findTool("apt-get") === null) return "left out: install it with the package manager of your system";
  const asRoot = process.getuid?.() === 0 ? "env" : "sudo";
  const apt = ["DEBIAN_FRONTEND=noninteractive", "apt-get"];
  await run(asRoot, [...apt, "update"]);
  await run(asRoot, [...apt, "install", "--yes", "--no-install-recommends", name]);
  const installed = findTool(program);
  if (installed === null) throw new Error(`The package ${name} has no program ${program}.`);
  return installed;
}
