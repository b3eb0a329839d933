import { resolve } from "node:path";
import { exitWith } from "../programs.ts";
import { packReplica } from "./build.ts";

const [directory = ".", ...surplus] = process.argv.slice(2);
if (directory.startsWith("-") || surplus.length > 0)
  exitWith(new Error("Usage: npm run release pack-replica [DIRECTORY]"));
await packReplica(resolve(directory)).then(console.log, exitWith);
