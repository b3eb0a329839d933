import { request } from "node:http";
import { expect, it } from "vitest";
import { serve } from "../support/serve.ts";
import { start } from "./start.ts";

it.each(["upgrade", "connection"])("names a proxy that drops the header %s", async (dropped) => {
  const { port, connect } = await start();
  const proxy = await serve(({ url: path, headers }, response) => {
    delete headers[dropped];
    request({ host: "127.0.0.1", port, path, headers }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode as number));
    })
      .on("error", () => response.destroy())
      .end();
  });
  const client = connect({ endpoints: [proxy] });
  const error = { code: "SYNOD_ERR_NO_UPGRADE", message: expect.stringMatching(/proxy.*Upgrade header/) };
  const calls = [client.put("a", "1"), client.mirror("a"), client.withLock("a", () => {})];
  await Promise.all(calls.map((call) => expect(call).rejects.toMatchObject(error)));
});
