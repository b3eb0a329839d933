/** Each of these takes milliseconds to load, and a short command imports them for paths that it seldom takes. */
const SLOW = /^(node:)?(child_process|crypto|(dns|fs|readline)\/promises|https|tls|worker_threads|zlib)$/;
const MARK = "\0lazy:";

/**
 * A plugin that makes the bundle load those modules of Node.js when one of their exports is first used. An import then
 * gives a stand-in, so code that changes such a module or lists its exports must use `process.getBuiltinModule`.
 */
export function lazyModules() {
  const resolve = (id, importer) => (importer?.startsWith(MARK) ? null : MARK + id.replace(/^node:/, ""));
  // The proxy is the prototype, because for a default import the bundler copies a module's own properties.
  const load = (id) => `let loaded;
    const get = (_, key) => (loaded ??= require("node:${id.slice(MARK.length)}"))[key];
    module.exports = Object.create(new Proxy({}, { get }));`;
  return {
    name: "lazy-modules",
    resolveId: { filter: { id: SLOW }, handler: resolve },
    load: { filter: { id: /^\0lazy:/ }, handler: load },
  };
}
