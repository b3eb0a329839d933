import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { Program } from "../harness/program.ts";
import { canPreload, failingCall } from "./preload.ts";
import { synod } from "../harness/process/separate-members.ts";
import { hasNetworks, inNetwork } from "../support/own-network.ts";

const CLUSTER = [process.execPath, join(import.meta.dirname, "loopback-cluster.ts")];

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "synod-machine-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

async function outputOf(command: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<string> {
  const program = new Program(command, env);
  await program.ended;
  return program.output;
}

describe("members that listen on [::]", () => {
  it.skipIf(!hasNetworks()).each([
    ["IPv6 only", "ip address delete 127.0.0.1/8 dev lo", "[::1]"],
    ["IPv4 only", "sysctl -qw net.ipv6.conf.all.disable_ipv6=1", "127.0.0.1"],
    ["both, reached over IPv4", "true", "127.0.0.1"],
  ])("form a cluster on a machine with %s", async (_, setUp, host) => {
    expect(await outputOf(inNetwork(setUp, [...CLUSTER, host]))).toBe("hello\n");
  });

  it.skipIf(!canPreload)("form a cluster where the kernel has no IPv6 at all", async () => {
    const env = failingCall(directory, {
      names: ["socket"],
      when: "(int)a == 10 /* AF_INET6 */",
      errno: "EAFNOSUPPORT",
    });
    expect(await outputOf([...CLUSTER, "127.0.0.1"], env)).toBe("hello\n");
  });
});

it.skipIf(!canPreload)("a data directory on a file system without locks is refused with that reason", async () => {
  const env = failingCall(directory, {
    names: ["fcntl", "fcntl64"],
    when: "(int)b == 6 || (int)b == 7 /* F_SETLK, F_SETLKW */",
    errno: "ENOLCK",
  });
  const node = ["node", "--name", "a", "--data", join(directory, "a"), "--listen", "127.0.0.1:0"];
  expect(await synod(node, env)).toMatchObject({ code: 1, output: expect.stringContaining("has no file locks") });
});
