import { once } from "node:events";
import { request } from "node:http";
import { json } from "node:stream/consumers";
import { expect, it } from "vitest";
import { SeparateMembers } from "../../harness/process/separate-members.ts";

/** Announces a body, sends none of it, and resolves with the response. */
async function announce(method: string, url: string, mib: number) {
  const sent = request(url, { method, headers: { "content-length": mib * 2 ** 20 } });
  sent.flushHeaders();
  const [response] = await once(sent, "response");
  return { status: response.statusCode, body: await json(response).finally(() => sent.destroy()) };
}

it("every route refuses for good a body that it could never take, before that is sent", () =>
  SeparateMembers.use(async (members) => {
    const member = await members.addWithEtcd("a");
    await members.bootstrap();
    await member.untilServing();
    const { paths } = (await (await fetch(`${member.url}/v1/openapi.json`)).json()) as {
      paths: Record<string, object>;
    };
    const routes = Object.entries(paths).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => [method.toUpperCase(), path.replaceAll(/\{\w+\}/g, "1")] as const),
    );
    expect(routes.length).toBeGreaterThan(25);
    for (const mib of [64, 10]) {
      for (const [method, path] of [...routes.filter(([each]) => each !== "HEAD"), ["POST", "/v1/no-route"] as const]) {
        const status = path.includes("no-route") ? 404 : method === "PUT" ? 413 : 400;
        expect(await announce(method, member.url + path, mib), `${method} ${path}`).toMatchObject({
          status,
          body: { retryable: false, outcomeUnknown: false },
        });
      }
    }
    // Python's urllib sends all before it reads, and asks the member to close the connection afterwards.
    const put = request(`${member.url}/v1/kv/a`, { method: "PUT", agent: false }).end(Buffer.alloc(9 * 2 ** 20));
    const [[response]] = await Promise.all([once(put, "response"), once(put, "finish")]);
    expect(response.resume().statusCode).toBe(413);
    const body = JSON.stringify({ key: "YQ==", value: "A".repeat(64 * 2 ** 20) });
    const refused = await fetch(`${member.etcd}/v3/kv/put`, { method: "POST", body });
    expect([refused.status, await refused.text()]).toEqual([400, expect.stringContaining("request is too large")]);
  }));
