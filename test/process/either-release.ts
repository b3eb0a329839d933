import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";

/**
 * Runs a node under test of this release or of the previous one. SYNOD_PREVIOUS_RELEASE has the folder with the sources
 * of the previous one. The file `old-NAME` in it says that the node NAME runs them.
 */
const { SYNOD_PREVIOUS_RELEASE = "" } = process.env;
const { values } = parseArgs({ options: { name: { type: "string", default: "" } }, strict: false });
const isOld = existsSync(join(SYNOD_PREVIOUS_RELEASE, `old-${values.name}`));
const folder = isOld ? join(SYNOD_PREVIOUS_RELEASE, "test/process") : import.meta.dirname;
// The previous release has no etcd port.
if (isOld && process.argv.includes("--etcd-listen")) process.argv.splice(process.argv.indexOf("--etcd-listen"), 2);
await import(join(folder, "node-under-test.ts"));
