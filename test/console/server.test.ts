import { EventEmitter } from "node:events";
import { request } from "node:http";
import { afterAll, expect, it } from "vitest";
import { requestTo } from "../../src/console/server/link-token.ts";
import { serveLive } from "../../src/local/dev/live-server.ts";

const server = await serveLive(Object.assign(new EventEmitter(), { list: () => [], reachable: () => [] }), {
  cluster: "empty",
  command: () => "synod",
  isPlayground: false,
  actionsOf: () => [],
  addRoutes: (app) => app.post("/nodes/n1/kill", async () => ({})),
});
afterAll(() => server.close());
const OWN = requestTo(server.consoleLink, "/").headers;
const PAGE = requestTo(server.link, "/").headers;
const VALUE = "/console/api/value?key=a";
/** A request that passes all checks finds no member. */
const ADMITTED = 502;

function statusOf(method: string, path: string, headers: Record<string, string>): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    request(new URL(path, server.link), { method, headers }, (response) => resolve(response.resume().statusCode))
      .on("error", reject)
      .end();
  });
}

it("only the console's own token reads values, and only in a header", async () => {
  const asCookie = ({ authorization = "" }) => ({
    cookie: authorization.replace("Bearer ", `synod-${new URL(server.link).port}=`),
  });
  expect(await statusOf("GET", VALUE, OWN)).toBe(ADMITTED);
  for (const headers of [{}, PAGE, asCookie(PAGE), asCookie(OWN)])
    expect(await statusOf("GET", VALUE, headers)).toBe(401);
});

it("the page's link leads to the console's token, but its cookie does not", async () => {
  const opened = await fetch(server.link, { redirect: "manual" });
  expect(opened.headers.get("location")).toBe(`/${new URL(server.consoleLink).hash}`);
  const [cookie = ""] = (opened.headers.get("set-cookie") ?? "").split(";");
  const forged = new URL(`/?token=${cookie.split("=")[1]}`, server.link);
  expect((await fetch(forged, { redirect: "manual", headers: { cookie } })).headers.get("location")).toBe("/");
  expect(await statusOf("GET", VALUE, { cookie })).toBe(401);
});

it("other web sites read nothing, even with the token", async () => {
  const upgrade = { connection: "upgrade", upgrade: "websocket", origin: "http://evil.example" };
  for (const headers of [{ host: "evil.example" }, { origin: "http://127.0.0.1:1" }, { origin: "null" }, upgrade])
    expect(await statusOf("GET", VALUE, { ...OWN, ...headers })).toBe(400);
});

it("the console's token changes nothing", async () => {
  for (const method of ["PUT", "POST", "DELETE"]) expect(await statusOf(method, VALUE, OWN)).toBe(401);
  for (const path of ["/nodes/n1/kill", "/live/writes"]) expect(await statusOf("POST", path, OWN)).toBe(401);
  expect(await statusOf("POST", "/nodes/n1/kill", PAGE)).toBe(200);
});

it("a bad query is refused", async () => {
  for (const query of ["limit=0", "revision=-1", "prefix=%zz", `prefix=${"a".repeat(8193)}`])
    expect(await statusOf("GET", `/console/api/level?${query}`, OWN)).toBe(400);
});
