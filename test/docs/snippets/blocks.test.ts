import { load } from "js-yaml";
import { expect, it } from "vitest";
import { formatted } from "../../../tools/reference/format.ts";
import { BLOCKS } from "./blocks.ts";
import { checkData } from "./check-data.ts";
import { checkShell } from "./check-shell.ts";

const CHECKS: Readonly<Record<string, (code: string) => unknown>> = {
  sh: checkShell,
  // A script to save as a file. Unlike `sh`, it need not survive being pasted into a terminal.
  bash: checkShell,
  yaml: (code) => checkData(load(code) as object),
  json: (code) => checkData(JSON.parse(code)),
  js: (code) => formatted("snippet.mjs", code),
  // types.long.test.ts also compiles these.
  ts: (code) => formatted("snippet.mts", code),
};
/** Output, diagrams (the site's test draws them), code for etcd's clients, and Python (its guide's tests run it). */
const UNCHECKED = new Set(["text", "mermaid", "python"]);

async function check(language: string, code: string): Promise<void> {
  if (UNCHECKED.has(language)) return;
  if (!(language in CHECKS)) throw new Error(`No check knows the language "${language}". Mark output as "text".`);
  await CHECKS[language]?.(code);
}

it.each([...Map.groupBy(BLOCKS, ({ page }) => page)])("%s has valid snippets", async (_page, blocks) => {
  for (const { language, code } of blocks) expect.soft(await check(language, code).catch(String), code).toBeUndefined();
});

it.each([
  ["sh", "npx --no-install synod kv fetch a", /unknown command/],
  ["sh", "a=$(synod kv get)", /missing required argument/],
  ["sh", "synod dev kil n1", /too many arguments/],
  ["sh", "synod kv put --ttl soon a b", /is invalid/],
  ["sh", 'kubectl exec demo-0 -- synod kv get a --revision "$r" \\\n  --jsn', /unknown option/],
  ["sh", `kubectl patch synod demo --type merge -p '{"spec":{"suspend":true}}'`, /suspend/],
  ["sh", "echo 'open", /Command failed/],
  ["yaml", "spec: { replicas: 99 }", /replicas/],
  ["yaml", "backup: { s3: { buckit: a } }", /buckit/],
  ["yaml", "controller: { replica: 2 }", /replica/],
  ["json", '{ "code": "SYNOD_ERR_BUSY" }', /message/],
  ["js", "await (", /cannot be formatted/],
  ["", "synod status", /language/],
])("refuses the snippet %s: %s", async (language, code, problem) => {
  await expect(check(language, code)).rejects.toThrow(problem);
});
