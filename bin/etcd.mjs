#!/usr/bin/env node
// `synod etcd` for whatever expects a program named etcd: link to this file. It starts no process of its own.
import { fileURLToPath } from "url";

process.argv.splice(1, 1, fileURLToPath(new URL("synod.mjs", import.meta.url)), "etcd");
import("./synod.mjs");
