import synod from "../../package.json" with { type: "json" };

const [MAJOR, MINOR] = synod.engines.node.match(/\d+/g) as [string, string];

/** An older Node.js must be able to parse a library, or it would never run `NODE_CHECK`. */
export const SYNTAX_TARGET = "es2024";

/**
 * The first code of each library. On an older Node.js it throws with the message of bin/check-node.cjs, because a
 * missing function would otherwise fail much later, perhaps under a lock. Bun and Deno claim some version of Node.js,
 * which says little about what they can run.
 */
export const NODE_CHECK = `{
  const [major, minor] = process.version.match(/\\d+/g).map(Number);
  const isOld = major < ${MAJOR} || (major === ${MAJOR} && minor < ${MINOR});
  if (isOld && !process.versions.bun && !process.versions.deno) {
    const message = \`synod needs Node.js ${MAJOR}.${MINOR} or newer, and this is \${process.version}. Update Node.js.\`;
    throw Object.assign(new Error(message), { code: "SYNOD_ERR_NODE_VERSION" });
  }
}`;
