import { resolve } from "node:path";
import { exitWith } from "../programs.ts";
import { packClient } from "./build.ts";

const [folder = ".", ...surplus] = process.argv.slice(2);
if (folder.startsWith("-") || surplus.length > 0) exitWith(new Error("Usage: npm run release pack-client [FOLDER]"));
await packClient(resolve(folder)).then(console.log, exitWith);
