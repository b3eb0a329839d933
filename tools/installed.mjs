// Scripts in package.json load this file first, so that they say what is missing instead of failing to load. It is
// plain JavaScript, because an old Node.js must get as far as check-node.cjs.
import { existsSync } from "node:fs";
// oxlint-disable-next-line import/no-unassigned-import -- loading it runs the check
import "../bin/check-node.cjs";

// These scripts import no package. Neither does the release workflow's `publish`, which must run without any.
const needsPackages =
  !["paxos", "demo"].includes(process.env.npm_lifecycle_event) && !process.argv.includes("--publish");
// A cache can also create node_modules, so look for a package.
const hasPackages = existsSync(new URL("../node_modules/rolldown", import.meta.url));

if (needsPackages && !hasPackages) {
  console.error("This script needs the clone's packages. Run `npm install --include=dev` first.");
  process.exit(1);
}
