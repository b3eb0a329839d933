import { request } from "node:http";
import { expect, it, onTestFinished } from "vitest";
import { requestTo } from "../../../src/console/server/link-token.ts";
import type { LocalCluster } from "../../../src/local/local-cluster.ts";
import { serveManager } from "../../../src/local/dev/manager-api.ts";

/** Starts the manager of a cluster that notes which nodes are stopped. */
async function startManager(): Promise<{ link: string; stopped: string[] }> {
  const stopped: string[] = [];
  let link = "";
  const cluster = {
    setManagerLink: (given: string) => void (link = given),
    stop: async (name: string) => {
      stopped.push(name);
      return { name };
    },
  };
  onTestFinished(await serveManager(cluster as unknown as LocalCluster));
  return { link, stopped };
}

function stopNode(link: string, headers: Record<string, string>): Promise<number> {
  const { url } = requestTo(link, "/nodes/n1/stop");
  return new Promise((resolve, reject) => {
    const sent = request(url, { method: "POST", headers }, (response) => {
      response.resume();
      resolve(response.statusCode ?? 0);
    });
    sent.on("error", reject).end();
  });
}

it("the manager of a local cluster obeys commands, but no web page, whatever address its name has", async () => {
  const { link, stopped } = await startManager();
  const { headers } = requestTo(link, "/");
  expect(await stopNode(link, { ...headers, host: "evil.example", origin: "http://evil.example" })).toBe(400);
  expect(await stopNode(link, { ...headers, host: "evil.example" })).toBe(400);
  expect(await stopNode(link, { ...headers, origin: "http://evil.example" })).toBe(400);
  expect(stopped).toEqual([]);
  expect(await stopNode(link, headers)).toBe(200);
  expect(stopped).toEqual(["n1"]);
});

it("the manager obeys only those who have the printed link, and keeps its token out of the address", async () => {
  const { link, stopped } = await startManager();
  const { origin, port } = new URL(link);
  expect((await fetch(`${origin}/`)).status).toBe(401);
  expect(await stopNode(link, {})).toBe(401);
  expect(await stopNode(link, { authorization: "Bearer x", cookie: `synod-${port}=x` })).toBe(401);
  expect(stopped).toEqual([]);

  const opened = await fetch(`${link}&print-pdf`, { redirect: "manual" });
  expect([opened.status, opened.headers.get("location")]).toEqual([303, "/?print-pdf="]);
  const [cookie = ""] = (opened.headers.get("set-cookie") ?? "").split(";");
  const reopened = await fetch(link, { redirect: "manual", headers: { cookie } });
  expect([reopened.status, reopened.headers.get("location")]).toEqual([
    303,
    expect.stringMatching(/^\/#token=[\w-]+$/),
  ]);
  expect(reopened.headers.get("location")).not.toContain(new URL(link).searchParams.get("token"));
  expect(await stopNode(link, { cookie: `other=1; ${cookie}` })).toBe(200);
  expect(stopped).toEqual(["n1"]);
});

it("the manager never redirects to another host", async () => {
  const { link } = await startManager();
  const { origin, search } = new URL(link);
  const location = await new Promise((resolve, reject) => {
    const sent = request(origin, { path: `/.//evil.example/${search}` }, (response) => {
      resolve(response.resume().headers.location);
    });
    sent.on("error", reject).end();
  });
  expect(location).toBe("/evil.example/");
});
