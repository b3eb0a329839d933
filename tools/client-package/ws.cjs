// `ws` loads the modules of Node.js with `require`. An ES module that esbuild has bundled lacks that function, and
// looks for a global one. This file provides it while `ws` loads.
const lacksRequire = !("require" in globalThis);
if (lacksRequire)
  globalThis.require = (name) => {
    const found = process.getBuiltinModule(name);
    // `ws` does without its optional addons.
    if (found === undefined) throw new Error(`Cannot find module '${name}'`);
    return found;
  };
try {
  module.exports = require("ws-for-synod");
} finally {
  if (lacksRequire) delete globalThis.require;
}
