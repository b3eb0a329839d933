// Ends the process with one message if its Node.js is too old for synod. The command and the scripts of package.json
// load this file first, so it uses no new syntax.
const range = require("../package.json").engines.node;

const [major, minor] = process.version.match(/\d+/g).map(Number);
const [oldestMajor, oldestMinor] = range.match(/\d+/g).map(Number);

if (major < oldestMajor || (major === oldestMajor && minor < oldestMinor)) {
  const needs = `Node.js ${oldestMajor}.${oldestMinor} or newer`;
  console.error(`SYNOD_ERR_NODE_VERSION: synod needs ${needs}, and this is ${process.version}. Update Node.js.`);
  process.exit(1);
}
