// The least that Node.js needs for the input and output of `synod kv get k`, `synod status` and `synod lock job -- true`.
const { request } = require("node:http");

const member = new URL(process.env.SYNOD_ENDPOINT);

function call(path, body, host = member.host) {
  return new Promise((resolve) => {
    const sent = request(`http://${host}${path}`, { method: body ? "POST" : "GET", agent: false }, (response) => {
      let text = "";
      response.on("data", (part) => (text += part)).on("end", () => resolve(text));
    });
    sent.end(JSON.stringify(body));
  });
}

const commands = {
  get: async () => process.stdout.write(await call("/v1/kv/k")),
  async status() {
    const { peers } = JSON.parse(await call("/v1/status"));
    process.stdout.write(
      (await Promise.all(peers.map(({ address }) => call("/v1/status", undefined, address)))).join(),
    );
  },
  async lock() {
    const { key, token } = JSON.parse(await call("/v1/locks/acquire", { name: "job", ttlMs: 10_000 }));
    require("node:child_process").spawnSync("true", { stdio: "inherit" });
    await call("/v1/locks/release", { key, token });
  },
};
void commands[process.argv[2]]();
