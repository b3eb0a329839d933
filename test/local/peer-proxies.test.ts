import { afterEach, expect, it } from "vitest";
import { PeerProxies } from "../../src/local/peer-proxies.ts";
import { readJson } from "../../src/local/json-file.ts";
import { Scratch } from "../harness/program.ts";

const scratch = new Scratch();
afterEach(() => scratch.clean());

it("gives each node one proxy to each other node, whether it starts with them, later or again", async () => {
  const ports: Record<string, number> = { 1: 7_001, 2: 7_002, 3: 7_003 };
  const targets = new Map<number, () => number | null>();
  const proxies = new PeerProxies(
    scratch.directory(),
    async (target, from, to) => {
      const port = Number(from + to);
      expect(targets.has(port)).toBe(false);
      targets.set(port, target);
      return port;
    },
    (name) => ports[name] ?? null,
  );
  const files = [...(await Promise.all(["1", "2", "3"].map((name) => proxies.add(name)))), await proxies.add("4")];
  expect(await proxies.add("1")).toBe(files[0]);
  expect(files.map((file) => readJson(file))).toEqual([
    { 2: "127.0.0.1:12", 3: "127.0.0.1:13", 4: "127.0.0.1:14" },
    { 1: "127.0.0.1:21", 3: "127.0.0.1:23", 4: "127.0.0.1:24" },
    { 1: "127.0.0.1:31", 2: "127.0.0.1:32", 4: "127.0.0.1:34" },
    { 1: "127.0.0.1:41", 2: "127.0.0.1:42", 3: "127.0.0.1:43" },
  ]);
  // Node 2 restarts at another port, and node 4 is down.
  ports[2] = 8_002;
  expect([12, 21, 14].map((port) => targets.get(port)?.())).toEqual([8_002, 7_001, null]);
});
