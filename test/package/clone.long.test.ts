import { delimiter, dirname } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { findTool } from "../../tools/install/path.ts";
import { Program } from "../harness/program.ts";
import { stop } from "../docs/snippets/reader.ts";
import { INSTALL_MS, privateClone } from "../support/private-clone.ts";

const PNPM = findTool("pnpm");

describe.runIf(PNPM !== null).each([
  { commands: "npm install && npm run dev-local", synod: "npx --no-install synod" },
  { commands: "pnpm i && pnpm run dev-local", synod: "pnpm exec node bin/synod.mjs" },
])("a fresh clone (needs pnpm)", ({ commands, synod }) => {
  const PATH = [dirname(process.execPath), dirname(PNPM ?? "/"), "/usr/bin", "/bin"].join(delimiter);
  const clone = privateClone("", { PATH });

  it(`serves a cluster after \`${commands}\``, { timeout: INSTALL_MS }, async () => {
    const cluster = new Program(["bash", "-c", commands], { PATH }, clone.directory, { detached: true });
    onTestFinished(() => stop(cluster));
    await cluster.says(/Ctrl-C stops everything/);
    await clone.type(`${synod} kv put greeting hello`);
    expect(await clone.type(`${synod} kv get greeting`)).toBe("hello");
  });
});
