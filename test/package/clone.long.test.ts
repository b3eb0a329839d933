import { delimiter, dirname } from "node:path";
import { realpathSync } from "node:fs";
import { describe, expect, it, onTestFinished } from "vitest";
import { findTool } from "../../tools/install/path.ts";
import { Program } from "../harness/program.ts";
import { stop } from "../docs/snippets/reader.ts";
import { INSTALL_MS, privateClone } from "../support/private-clone.ts";

const [NODE_20, PNPM] = [findTool("node20"), findTool("pnpm")];

describe.runIf(NODE_20 !== null && PNPM !== null).each([
  { commands: "npm install && npm run dev-local", synod: "npx --no-install synod" },
  { commands: "pnpm i && pnpm run dev-local", synod: "pnpm exec node bin/synod.mjs" },
])("a fresh clone on a machine with Node.js 20 (needs node20 and pnpm)", ({ commands, synod }) => {
  const PATH = [dirname(realpathSync(NODE_20 ?? "/")), dirname(PNPM ?? "/"), "/usr/bin", "/bin"].join(delimiter);
  const clone = privateClone("", { PATH });

  it(`serves a cluster after \`${commands}\``, { timeout: INSTALL_MS }, async () => {
    expect(await clone.type("node --version")).toMatch(/^v20\./);
    const cluster = new Program(["bash", "-c", commands], { PATH }, clone.directory, { detached: true });
    onTestFinished(() => stop(cluster));
    await cluster.says(/Ctrl-C stops everything/);
    await clone.type(`${synod} kv put greeting hello`);
    expect(await clone.type(`${synod} kv get greeting`)).toBe("hello");
  });
});
