// Tells whether `dist` was built from the sources as they are now. A clone asks this at each start of `synod`. So this is
// CommonJS, which Node.js loads faster than TypeScript, and it reads no source.
const { readdirSync, readFileSync, statSync } = require("node:fs");
const { join } = require("node:path");

const ROOT = join(__dirname, "../..");
/** Has the result of `describeSources` at the beginning of the last build that finished. */
const STAMP = join(ROOT, "dist/.sources");

/** One line for each source, with its size and time. */
function describeSources() {
  const describe = (path) => {
    const stats = statSync(`${ROOT}/${path}`, { throwIfNoEntry: false });
    return `${path} ${stats?.size} ${stats?.mtimeMs}\n`;
  };
  const files = ["package.json", "package-lock.json", "tsconfig.json"];
  const directories = ["src", "tools/bundle"];
  for (const directory of directories) {
    for (const entry of readdirSync(`${ROOT}/${directory}`, { withFileTypes: true })) {
      if (entry.isDirectory()) directories.push(`${directory}/${entry.name}`);
      else if (/\.(ts|json|[cm]js)$/.test(entry.name)) files.push(`${directory}/${entry.name}`);
    }
  }
  return files.map(describe).join("");
}

function isFresh() {
  try {
    return readFileSync(STAMP, "utf8") === describeSources();
  } catch {
    return false;
  }
}

module.exports = { describeSources, isFresh, STAMP };
