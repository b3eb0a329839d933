import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, it, type TestContext } from "vitest";
import { findTool } from "../../../tools/install/path.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { isListening, Program } from "../../harness/program.ts";
import { FILES, secret, SecureCluster } from "../../security/access/secure-cluster.ts";

/** Returns the configuration of a proxy that listens on `front`, and calls the members in turn, with TLS. */
type Configure = (front: string, members: readonly string[]) => string;

let cluster: SecureCluster;
beforeAll(async () => {
  cluster = await SecureCluster.create(FILES);
  await cluster.start(["a", "b"]);
  await cluster.bootstrap();
});
afterAll(() => cluster.members.remove());

/** It sets no timeout, and leaves the buffering of responses on. */
const nginx: Configure = (front, members) => `
daemon off;
master_process off;
user root;
pid ${cluster.members.directory}/nginx.pid;
events {}
http {
  access_log off;
  ${["client_body", "proxy", "fastcgi", "scgi", "uwsgi"].map((name) => `${name}_temp_path ${cluster.members.directory}/${name};`).join(" ")}
  upstream synod { ${members.map((member) => `server ${member};`).join(" ")} }
  server {
    listen ${front};
    location / { proxy_pass https://synod; proxy_set_header Host $host; }
  }
}`;

/** HAProxy has no timeouts of its own. These are the shortest of its sample configurations; Debian's has 50 s. */
const haproxy: Configure = (front, members) => `
global
  maxconn 100
listen synod
  mode http
  timeout connect 5s
  timeout client 30s
  timeout server 30s
  bind ${front}
${members.map((member, index) => `  server m${index} ${member} ssl ca-file ${cluster.keyDir}/ca.crt`).join("\n")}
`;

const PROXIES = [
  // The token `jobs` has a rule only for `jobs/`, and `locks` only for `locks/`.
  { program: "nginx", flags: ["-e", "stderr", "-c"], configure: nginx, name: "jobs" },
  { program: "haproxy", flags: ["-db", "-f"], configure: haproxy, name: "locks" },
];

async function startProxy(test: TestContext, { program, flags, configure }: (typeof PROXIES)[number]): Promise<string> {
  const front = `127.0.0.1:${(await freePorts(1))[0]}`;
  const file = join(cluster.members.directory, `${program}.conf`);
  const members = cluster.members.urls.map((url) => new URL(url).host);
  writeFileSync(file, configure(front, members));
  const proxy = new Program([program, ...flags, file]);
  test.onTestFailed(() => console.error(proxy.output));
  test.onTestFinished(() => void proxy.child.kill("SIGKILL"));
  await test.expect.poll(() => isListening(`http://${front}`), { timeout: 20_000 }).toBe(true);
  return `http://${front}`;
}

it.concurrent.for(PROXIES)("locks and watches work behind $program, with a token for NAME/", async (proxy, test) => {
  const { expect, skip, signal } = test;
  skip(findTool(proxy.program) === null, `needs ${proxy.program}`);
  const url = await startProxy(test, proxy);
  const { name } = proxy;
  const headers = { authorization: `Bearer ${secret(name)}` };
  const call = async (path: string, body?: object): Promise<Record<string, unknown>> => {
    const init = body && { method: "POST", body: JSON.stringify(body) };
    const response = await fetch(`${url}/v1/locks/${path}`, { headers, ...init });
    return { status: response.status, ...((await response.json()) as object) };
  };
  const held = ({ key, token }: Record<string, unknown>) => ({ key, token });
  // A third of this TTL is longer than the timeouts of both proxies.
  const [first, second] = ["1", "2"].map((value) => ({ name, id: randomUUID(), ttlMs: 600_000, value }));
  const lock = await call("acquire", first);
  expect(lock).toMatchObject({ status: 200 });
  expect(await call("acquire", { name: "other" })).toMatchObject({ status: 403 });

  const watch = await fetch(`${url}/v1/watch?current=true&prefix=${name}/`, { headers, signal });
  let seen = "";
  const sink = new WritableStream({ write: (bytes: Uint8Array) => void (seen += Buffer.from(bytes).toString()) });
  // The watch is cut when the proxy is killed.
  void watch.body?.pipeTo(sink).catch(() => {});
  await expect.poll(() => seen, { timeout: 10_000 }).toMatch(/"current":true\}\n/);

  const sentMs = performance.now();
  expect(await call("acquire", second)).toMatchObject({ status: 409, code: "SYNOD_ERR_WAITING" });
  expect(performance.now() - sentMs).toBeGreaterThan(24_000);
  const granted = call("acquire", second);
  expect(await call("renew", held(lock))).toEqual({ status: 200, ttlMs: 600_000 });
  expect(await call(`holder?name=${name}`)).toMatchObject({ ...held(lock), value: btoa("1") });
  expect(await call("release", held(lock))).toEqual({ status: 200, released: true });
  const next = await granted;
  // The key is the one from the first request, which the watch has shown.
  expect(seen).toContain(
    `"key":"${String(next["key"])}","value":"${btoa("2")}","createRevision":${String(next["token"])}`,
  );
  await expect.poll(() => seen, { timeout: 10_000 }).toContain(`"delete","key":"${String(lock["key"])}"`);
  expect(await call("acquire", { ...first, wait: false })).toMatchObject({ code: "SYNOD_ERR_LOCK_HELD" });
  expect(await call("release", held(next))).toEqual({ status: 200, released: true });

  const semaphore = { name, limit: 2 };
  for (const status of [200, 200, 409]) expect(await call("acquire", semaphore)).toMatchObject({ status });
});
