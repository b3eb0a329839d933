import { mkdir, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { ACCESS, ca, FILES, KEY, keys, secret } from "../security/access/secure-cluster.ts";
import { STEP_TIMEOUT_MS } from "../harness/process/cluster.ts";
import { SeparateMembers, synod } from "../harness/process/separate-members.ts";

it("`synod status` shows what is wrong with the files of any one member", () =>
  SeparateMembers.use(async (members) => {
    const write = async (directory: string, files: Readonly<Record<string, string>>): Promise<string> => {
      const path = join(members.directory, `${directory}-files`);
      await mkdir(path, { recursive: true });
      for (const [name, text] of Object.entries(files)) {
        await writeFile(join(path, "next"), text, { mode: 0o600 });
        await rename(join(path, "next"), join(path, name));
      }
      return path;
    };
    const add = async (name: string) =>
      members.add(name, ["--secure", "--key-dir", await write(name, { ...FILES, current: KEY })]);
    const [a, b, c] = [await add("a"), await add("b"), await add("c")];
    await members.bootstrap(keys);
    const env = { SYNOD_CREDENTIALS: await write("client", { "ca.crt": ca.cert, token: secret("all") }) };
    const status = async (): Promise<string> => (await synod(["status", "--endpoint", c.url], env)).output;
    const eventually = () => expect.poll(status, { timeout: STEP_TIMEOUT_MS });

    await eventually().toMatch(/( 2\/2 .*\n.*){3}\nCluster \w+ was bootstrapped at \S+\n$/);

    const revoked = JSON.stringify({ ...ACCESS, rules: [{ token: "all", may: "write" }] });
    await write("a", { "access.json": `${revoked},` });
    await write("c", { "access.json": revoked });
    await eventually().toMatch(/^a reports: access.json is invalid.*differ.*^ {2}a, b: clients .*^ {2}c: clients /ms);

    await c.stop();
    await write("c", { current: "5b".repeat(32) });
    await c.start();
    await eventually().toMatch(/^a, b report: The link to c is refused: .*keys.*^c reports: The links to a, b are /ms);
    expect(await status()).not.toMatch(/start it|recover/);

    await Promise.all([a.kill(), b.kill()]);
    await eventually().toMatch(/If a or b is down, start it.*synod recover/);
  }));
