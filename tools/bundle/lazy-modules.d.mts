import type { Plugin } from "rolldown";
export function lazyModules(): Plugin;
