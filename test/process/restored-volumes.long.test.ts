import { cp, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { statusOf, STEP_TIMEOUT_MS, untilServing } from "../harness/process/cluster.ts";
import { get, put } from "../harness/process/http.ts";
import { SeparateMembers, synod } from "../harness/process/separate-members.ts";
import { freePorts } from "../harness/free-ports.ts";

const NAMES = ["a", "b", "c"];

it("the command in `synod status` brings back a cluster whose volumes were restored to different times", () =>
  SeparateMembers.use(async (members) => {
    const ports = await freePorts(NAMES.length);
    const portOf = (name: string) => ports[NAMES.indexOf(name)] as number;
    const at = (name: string) => ({ name, url: `http://127.0.0.1:${portOf(name)}` });
    const flags = ["--without-key", "--peers", NAMES.map((name) => `${name}=127.0.0.1:${portOf(name)}`).join()];
    const start = (...names: string[]) => members.start(names, { ports: names.map(portOf), flags });
    const copyOf = (name: string) => join(members.directory, `copy-${name}`);
    const empty = (name: string) => rm(members.dataDir(name), { recursive: true });

    for (const copied of NAMES) {
      await start(...NAMES);
      for (const name of NAMES) await untilServing(at(name));
      await put(at(copied).url, copied, "v");
      for (const name of NAMES) expect((await get(at(name).url, copied)).body).toBe("v");
      for (const name of NAMES) await members.stop(name);
      await cp(members.dataDir(copied), copyOf(copied), { recursive: true });
    }
    for (const name of NAMES) {
      await empty(name);
      await cp(copyOf(name), members.dataDir(name), { recursive: true });
    }
    await start(...NAMES);
    for (const name of ["a", "b"])
      await expect
        .poll(async () => (await statusOf(at(name))).fence?.kind, { timeout: STEP_TIMEOUT_MS })
        .toBe("copied");
    await expect.poll(() => members.logOf("b")).toMatch(/reaches slot \d+, and that of c slot \d+.*synod recover/);

    const { chosen } = await statusOf(at("a"));
    await members.stop("a");
    await start("a");
    expect((await statusOf(at("a"))).fence?.chosen).toBe(chosen);
    let output = "";
    for (const name of NAMES) {
      ({ output } = await synod(["status", "--endpoint", at(name).url]));
      expect(output).toMatch(/The directories of a, b are old copies.* c has the newest data/);
      expect(output).toMatch(/^a +fenced \(copied\): /m);
      expect(output).not.toContain("cannot reach a majority");
    }

    await members.stopAll();
    const [, command = ""] = /^ {2}synod (recover .*)$/m.exec(output) ?? [];
    const words = command.split(" ").map((word) => (word === "DIRECTORY" ? members.dataDir("c") : word));
    expect(await synod([...words, "--yes"])).toMatchObject({ code: 0 });
    for (const name of ["a", "b"]) await empty(name);
    await start(...NAMES);
    for (const name of NAMES) {
      await untilServing(at(name));
      for (const key of NAMES) expect((await get(at(name).url, key)).body).toBe("v");
    }
  }));
