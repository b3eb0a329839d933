import { setTimeout as pause } from "node:timers/promises";
import { FLOODS, sendCostly } from "../../test/stress/catalogue.ts";

// A process of its own, so that it does not delay the well-behaved client. It attacks until its parent ends it.

const [name = "", ...urls] = process.argv.slice(2);
const flood = FLOODS[name];

async function attack(url: string): Promise<never> {
  for (;;) {
    const effect = flood && (await sendCostly(flood, url));
    // The member is down, or there is no attack.
    if (!effect?.outcomes.size && !effect?.receivedBytes) await pause(100);
  }
}

process.once("disconnect", () => process.exit());
await Promise.all(urls.map(attack));
