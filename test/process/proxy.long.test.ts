import { createServer } from "node:net";
import { expect, it } from "vitest";
import { SeparateMembers, synod } from "../harness/process/separate-members.ts";

it("asks members directly when the environment has a proxy, and leaves the environment to the commands that it runs", async () => {
  let asked = 0;
  const proxy = createServer((socket) => {
    asked += 1;
    socket.destroy();
  });
  await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  const address = proxy.address();
  const port = typeof address === "object" ? address?.port : 0;
  const url = `http://127.0.0.1:${port}`;
  const env = { NODE_USE_ENV_PROXY: "1", HTTP_PROXY: url, http_proxy: url, NO_PROXY: "intranet", no_proxy: "intranet" };
  try {
    await SeparateMembers.use(async (members) => {
      const [member = ""] = await members.start(["a"], { env });
      await members.bootstrap();
      expect(await synod(["kv", "put", "k", "v", "--endpoint", member], env)).toMatchObject({ code: 0 });
      for (const words of [["status"], ["member", "list"]])
        expect(await synod([...words, "--endpoint", member], env)).toMatchObject({ code: 0 });
      const locked = await synod(
        ["lock", "l", "--endpoint", member, "--", "sh", "-c", "echo $HTTP_PROXY $NO_PROXY"],
        env,
      );
      expect(locked.output).toContain(`${url} intranet`);
    });
    expect(asked).toBe(0);
  } finally {
    proxy.close();
  }
});
