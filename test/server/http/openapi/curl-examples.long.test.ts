import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, it, onTestFinished } from "vitest";
import document from "../../../../docs/openapi.json" with { type: "json" };
import { SeparateMembers } from "../../../harness/process/separate-members.ts";
import { ROOT } from "../../../harness/paths.ts";

const PAGE = readFileSync(join(ROOT, "docs/reference/http-api.md"), "utf8");
const MARK = "=== next command ===";
/** Makes curl report its requests and their statuses. */
const TRACE = `curl() { echo ${MARK} >&2; command curl --silent --verbose --noproxy '*' "$@"; }`;

/** Runs a block of the page. Returns a line such as `GET /v1/status 200` for each command. */
async function requestsOf(block: string, cwd: string): Promise<string[]> {
  const shell = spawn("sh", ["-c", `${TRACE}\n${block}`], { cwd, detached: true });
  // A stream runs until its reader presses Ctrl-C.
  if (block.includes("curl -N")) shell.stdout.once("data", () => process.kill(-Number(shell.pid)));
  shell.stdout.resume();
  const [trace] = await Promise.all([text(shell.stderr), once(shell, "close")]);
  return trace
    .split(MARK)
    .slice(1)
    .map((command) => {
      const lastStatus = [...command.matchAll(/^< HTTP\/1.1 (\d+)/gm)].at(-1)?.[1];
      return `${/^> (\w+ [^?\s]+)/m.exec(command)?.[1]} ${lastStatus}`;
    });
}

it("each route for users has a curl example that works", async () => {
  const members = await SeparateMembers.create();
  onTestFinished(() => members.remove());
  await members.start(["n1"]);
  await members.bootstrap();
  const [first = "", extra = ""] = await members.start(["extra"]);
  await expect.poll(async () => (await fetch(`${first}/readyz`)).status).toBe(200);
  expect(await (await fetch(`${first}/v1/openapi.json`)).json()).toEqual(document);

  const urls: Record<string, string> = { 7400: first, 7409: extra };
  const page = PAGE.replaceAll(/127\.0\.0\.1:(740\d)/g, (_address, port: string) => new URL(urls[port] ?? "").host);
  const requests: string[] = [];
  for (const [, block = ""] of page.matchAll(/^```sh\n(.*?)^```/gms))
    requests.push(...(await requestsOf(block, members.directory)));

  expect(requests.filter((request) => !request.endsWith(" 200"))).toEqual(["GET /v1/key-proof 401"]);
  const routes = Object.entries(document.paths).flatMap(([path, methods]) =>
    Object.entries(methods)
      .filter(([, operation]) => !("x-internal" in operation))
      .map(([method]) => new RegExp(`^${method} ${path.replace(/\{\w+\}/, "[^/]+")} `, "i")),
  );
  expect(routes.filter((route) => !requests.some((request) => route.test(request)))).toEqual([]);
});
