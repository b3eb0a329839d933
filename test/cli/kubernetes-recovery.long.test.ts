import { expect, it } from "vitest";
import { runSynod } from "./run-synod.ts";

it.each([
  ["recover", "required option '--data <dir>'"],
  ["recover --data d --from demo-1", "--from needs --kubernetes"],
  ["--kubernetes demo recover --data d", "--data does not work with --kubernetes"],
  ["backup restore a.backup --data d", "required option '--name <name>'"],
  ["backup restore --data d --name a --address a:1", "missing required argument 'file'"],
  ["backup restore a.backup --kubernetes demo", "the PaxosCluster names the archive"],
])("refuses `synod %s`", async (line, message) => {
  const { code, errors } = await runSynod("http://127.0.0.1:1", line.split(" "));
  expect(errors).toContain(message);
  expect(code).not.toBe(0);
});
