import { AGREEMENT } from "./agreement.ts";
import { CLIENTS } from "./clients.ts";
import { COORDINATION } from "./coordination.ts";
import { DURABILITY } from "./durability.ts";
import { HEALTH } from "./health.ts";
import { LEADERSHIP } from "./leadership.ts";
import { LED_COMMAND } from "./led-patches.ts";
import { LIFETIMES } from "./lifetimes.ts";
import { MEMBERSHIP } from "./membership.ts";
import { PEERS } from "./peers.ts";
import type { Plant } from "./plant.ts";
import { SPEED } from "./speed.ts";

export const PLANTS: readonly Plant[] = [
  ...AGREEMENT,
  ...DURABILITY,
  ...LEADERSHIP,
  ...MEMBERSHIP,
  ...CLIENTS,
  ...COORDINATION,
  ...SPEED,
  ...HEALTH,
  ...PEERS,
  ...LIFETIMES,
];

/** Patches that only prepare the ground for others. With these alone, no seed may fail. */
export const HARMLESS: readonly Plant[] = [
  {
    name: "led-command",
    rule: "10",
    mistake: "None: a command that depends on leadership is judged as the rule demands.",
    patches: LED_COMMAND,
  },
];
