import { createRequire } from "node:module";

/** Each of these takes milliseconds to load, and a short command imports them for paths that it seldom takes. */
const SLOW = /^(node:)?(child_process|crypto|(dns|fs|readline)\/promises|https|tls|worker_threads|zlib)$/;
const MARK = "\0lazy:";

/**
 * A plugin that makes the bundle load those modules of Node.js when one of their exports is first used. An import then
 * gives a read-only stand-in, so code that changes such a module must use `process.getBuiltinModule`.
 */
export function lazyModules() {
  const resolve = (id, importer) => (importer?.startsWith(MARK) ? null : MARK + id.replace(/^node:/, ""));
  const load = (id) => {
    const name = `node:${id.slice(MARK.length)}`;
    return `let loaded;
      for (const key of ${JSON.stringify(Object.keys(createRequire(import.meta.url)(name)))})
        Object.defineProperty(exports, key, { enumerable: true, get: () => (loaded ??= require("${name}"))[key] });`;
  };
  return {
    name: "lazy-modules",
    resolveId: { filter: { id: SLOW }, handler: resolve },
    load: { filter: { id: /^\0lazy:/ }, handler: load },
  };
}
