import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseEnv } from "node:util";
import { expect, it } from "vitest";
import { ROOT } from "../../harness/paths.ts";
import { listedMembers } from "./listed-members.ts";

const UNIT = join(ROOT, "deploy/synod.service");
const lacks = (tool: string): boolean => spawnSync(tool, ["--version"]).error !== undefined;

it.skipIf(lacks("systemd-analyze"))("systemd finds no fault in the unit (needs systemd-analyze)", () => {
  const { status, stderr } = spawnSync("systemd-analyze", ["verify", "--recursive-errors=no", UNIT], {
    encoding: "utf8",
  });
  expect(status, stderr).toBe(0);
});

it("the command of the unit forms a cluster", async () => {
  const members = await listedMembers();
  const names = ["a", "b", "c"];
  const [, command = ""] = /^ExecStart=\/usr\/bin\/env synod (.*)$/m.exec(readFileSync(UNIT, "utf8")) ?? [];
  const env = parseEnv(readFileSync(join(ROOT, "deploy/synod.env"), "utf8"));
  for (const name of names) {
    const local = command
      .replaceAll(/\$\{?(\w+)\}?/g, (_, variable: string) => (variable === "NAME" ? name : String(env[variable])))
      .replaceAll(/(\w)=10\.0\.0\.\d:7400/g, (_, peer: string) => members.list([peer]))
      .replace("/var/lib/synod", join(members.directory, name))
      .replace("/etc/synod/key", members.key);
    await members.run(name, local.trim().split(" "));
  }
  await members.formed();
});
