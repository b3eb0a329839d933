// Scripts in package.json load this file first, so that in a bare clone they say `npm install` instead of failing to
// load. It runs on any Node.js.
import { existsSync } from "node:fs";

// `npm run paxos` imports no package. Neither does the release workflow's `publish`, which must run without any.
const needsPackages = process.env.npm_lifecycle_event !== "paxos" && !process.argv.includes("--publish");
// The launcher's compile cache also creates node_modules, so look for a package.
const hasPackages = existsSync(new URL("../node_modules/rolldown", import.meta.url));

if (!process.features.typescript || (needsPackages && !hasPackages)) {
  console.error("This script needs the clone's packages and Node.js. Run `npm install --ignore-scripts=false` first.");
  process.exit(1);
}
