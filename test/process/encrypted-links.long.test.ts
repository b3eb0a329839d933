import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { fetchStatus } from "../../src/engine/calls/member-client.ts";
import type { StartProxy } from "../../src/local/peer-proxies.ts";
import { readKeyDir } from "../../src/security/cluster-key/key-directory.ts";
import { KeyRing } from "../../src/security/cluster-key/key-ring.ts";
import { STEP_TIMEOUT_MS, until } from "../harness/process/cluster.ts";
import { get, put } from "../harness/process/http.ts";
import { canPreload, shiftedClock } from "./preload.ts";
import { SeparateMembers } from "../harness/process/separate-members.ts";
import { freePorts } from "../harness/free-ports.ts";
import { Wire } from "./wire.ts";

const NAMES = ["a", "b", "c"] as const;

const DAY_S = 86_400;

/** A cluster whose members reach each other only through wires. The clock of the last one is a day ahead. */
interface WiredCluster {
  readonly urls: readonly string[];
  /** The two wires between two members: one for each side that can dial. */
  between(one: string, other: string): readonly Wire[];
  readonly wires: readonly Wire[];
}

async function withWires(keyed: boolean, body: (cluster: WiredCluster) => Promise<void>): Promise<void> {
  const wires = new Map<string, Wire>();
  const ports = await freePorts(NAMES.length);
  const proxy: StartProxy = async (_, from, to) => {
    const wire = await Wire.to(ports[NAMES.findIndex((name) => name === to)] ?? 0);
    wires.set(`${from}${to}`, wire);
    return wire.port;
  };
  await SeparateMembers.use(
    async (members) => {
      const key = join(members.directory, "key");
      await mkdir(key);
      await writeFile(join(key, "current"), "5".repeat(64));
      await Promise.all(
        NAMES.map((name, index) =>
          members.start([name], {
            ports: [ports[index] ?? 0],
            flags: keyed ? ["--key-dir", key] : [],
            env: name === "c" && canPreload ? shiftedClock(members.directory, DAY_S) : {},
          }),
        ),
      );
      await members.bootstrap(keyed ? new KeyRing(await readKeyDir(key)) : null);
      await body({
        urls: members.urls,
        wires: [...wires.values()],
        between: (one, other) => [`${one}${other}`, `${other}${one}`].flatMap((pair) => wires.get(pair) ?? []),
      });
    },
    { proxy },
  ).finally(() => wires.forEach((wire) => wire.close()));
}

/** Resolves when the member at `url` reports its link to `peer` like this. */
const untilLink = (url: string, peer: string, expected: { readonly link?: string; readonly refused: RegExp | null }) =>
  until(`the link to ${peer} is as expected`, async () => {
    const link = (await fetchStatus(url, STEP_TIMEOUT_MS))?.peers.find(({ name }) => name === peer);
    const isRefused = expected.refused?.test(link?.refused ?? "") ?? link?.refused === null;
    return isRefused && (expected.link ?? link?.link) === link?.link ? null : JSON.stringify(link);
  });

/** Writes and reads through every member, so that the value passes every link. */
async function passNeedle({ urls, wires }: WiredCluster): Promise<boolean> {
  await until("a leader serves", async () => ((await put(urls[0] ?? "", "k", "first")).status === 200 ? null : "no"));
  for (const url of urls) {
    expect((await put(url, "k", "needle-123")).status).toBe(200);
    expect((await get(url, "k")).body).toBe("needle-123");
  }
  return wires.some(({ bytes }) => bytes.includes("needle-123"));
}

/** How far the last member's clock is ahead of ours, in seconds. */
async function clockAheadS({ urls }: WiredCluster): Promise<number> {
  const { headers } = await fetch(`${urls.at(-1)}/healthz`);
  return (Date.parse(headers.get("date") ?? "") - Date.now()) / 1_000;
}

describe("somebody between two members", () => {
  it("sees no data if the cluster has a key, and is refused when decrypting with a certificate of their own", () =>
    withWires(true, async (cluster) => {
      const [a = "", b = "", c = ""] = cluster.urls;
      expect(await passNeedle(cluster)).toBe(false);
      expect(await clockAheadS(cluster)).toBeGreaterThan(canPreload ? DAY_S - 60 : -60);
      for (const url of cluster.urls) {
        const status = await fetchStatus(url, STEP_TIMEOUT_MS);
        expect(status?.peers.map(({ link }) => link)).toEqual(["up", "up"]);
      }
      const wires = cluster.between("a", "b");
      for (const wire of wires) {
        wire.decrypts = true;
        wire.cut();
      }
      await untilLink(a, "b", { refused: /decrypt/ });
      await untilLink(b, "a", { refused: /decrypt/ });
      expect((await put(c, "k", "served")).status).toBe(200);
      expect(wires.some(({ bytes }) => bytes.includes("served"))).toBe(false);
      for (const wire of wires) wire.decrypts = false;
      await untilLink(a, "b", { link: "up", refused: null });
    }));

  it("sees all data if the cluster has no key", () =>
    withWires(false, async (cluster) => expect(await passNeedle(cluster)).toBe(true)));
});
