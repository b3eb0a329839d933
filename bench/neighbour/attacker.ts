import { setTimeout as pause } from "node:timers/promises";
import { type Attack, ATTACKS } from "./attacks.ts";

// A process of its own, so that it does not delay the well-behaved client. It attacks until its parent ends it.

const [name = "", ...urls] = process.argv.slice(2);
const attack = ATTACKS[name] as Attack;

process.once("disconnect", () => process.exit());
await Promise.all(
  urls.map(async (url) => {
    for (;;) await attack.round(url).catch(() => pause(100));
  }),
);
