import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { ENTRIES } from "../../../tools/replica-package/build.ts";
import { inTemporaryDirectory, ROOT, run } from "../../../tools/programs.ts";
import { PUBLIC_CALLS } from "../public-calls.ts";
import { BLOCKS } from "./blocks.ts";

/** The names that a fragment takes for granted. */
const GIVEN = `declare const client: import("synod").SynodClient, synod: typeof client;
declare const board: import("synod-replica").Machine<object, object, unknown, { top(state: object, count: number): [] }>;
declare const member: Awaited<ReturnType<typeof import("synod/embedded").startMember>>;
declare const counter: import("synod-replica").Machine<{ count: number }, number, number>;
declare const replica: import("synod-replica").Replica<number, number>;`;

/** The `@example` of a doc comment leaves out its imports. */
const IMPORTS = `import { SynodClient, SynodError } from "synod-client";
import { clone, defineMachine, startReplica } from "synod-replica";
import { startMember } from "synod-replica/embedded";
import { simulate } from "synod-replica/simulate";
import { startCluster } from "synod-replica/testing";
`;

it("the TypeScript snippets and the examples of doc comments compile", async () => {
  // test/client/guide.long.test.ts compiles the client's guide, with the libraries that it uses.
  const blocks = BLOCKS.filter(
    ({ page, language }) => language === "ts" && !/how-to\/(client|spread-work)\.md/.test(page),
  );
  expect(blocks).not.toEqual([]);
  await inTemporaryDirectory(async (directory) => {
    mkdirSync(join(directory, "node_modules"));
    for (const name of ["synod", "synod-client"]) symlinkSync(ROOT, join(directory, "node_modules", name));
    symlinkSync(join(ROOT, "node_modules/@types"), join(directory, "node_modules/@types"));
    writeFileSync(join(directory, "given.d.ts"), GIVEN);
    blocks.forEach(({ page, code }, index) =>
      writeFileSync(join(directory, `${page.replaceAll("/", "-")}-${index}.mts`), code),
    );
    for (const { name, example } of PUBLIC_CALLS)
      if (example !== undefined) writeFileSync(join(directory, `${name}.mts`), IMPORTS + example);
    const paths = ENTRIES.map((entry) => [join("synod-replica", entry.path), [join(ROOT, entry["synod-source"])]]);
    const project = {
      extends: join(ROOT, "tsconfig.json"),
      compilerOptions: { noUnusedLocals: false, paths: Object.fromEntries(paths) },
      include: ["*"],
    };
    writeFileSync(join(directory, "tsconfig.json"), JSON.stringify(project));
    expect(await run(join(ROOT, "node_modules/.bin/tsc"), ["-p", directory])).toBe("");
  });
});
