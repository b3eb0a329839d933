import { CLIENT } from "./client.ts";
import { COMMANDS } from "./commands.ts";
import type { Feature } from "./feature.ts";
import { CONSOLE, HTTP } from "./http.ts";

export const FEATURES: readonly Feature[] = [...CLIENT, ...HTTP, ...CONSOLE, ...COMMANDS];
