import { setInterval } from "node:timers/promises";
import { startMember } from "synod/embedded";

const { NAME = "", DATA = ".synod/embedded", PEERS = "", KEY = "" } = process.env;
const member = await startMember({ name: NAME, data: `${DATA}/${NAME}`, peers: PEERS, key: KEY });
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => void member.close());
await member.client.json<number>().whileLeading("counter", async ({ client, signal }) => {
  for await (const step of setInterval(1_000, 1, { signal }))
    console.log(`${NAME} leads and counts ${(await client.update("count", (count) => (count ?? 0) + step)).value}.`);
});
