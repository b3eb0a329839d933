import { resolve } from "node:path";
import { exitWith } from "../programs.ts";
import { packClient } from "./build.ts";

const [directory = ".", ...surplus] = process.argv.slice(2);
if (directory.startsWith("-") || surplus.length > 0)
  exitWith(new Error("Usage: npm run release pack-client [DIRECTORY]"));
await packClient(resolve(directory)).then(console.log, exitWith);
