// A command shares its output pipes with other programs. If it made one non-blocking, their writes would fail.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, constants, openSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { MAIN } from "../harness/paths.ts";
import { Program, Scratch } from "../harness/program.ts";
import { connectionsTo, startApi } from "../server/http/fixture.ts";

/** Runs `synod LINE`, where LINE redirects streams to `$PIPE`. `isBlocking` reads the flags of the pipe's descriptor. */
async function startWithPipe(line: string) {
  const scratch = new Scratch();
  const pipe = join(scratch.directory(), "pipe");
  execFileSync("mkfifo", [pipe]);
  const reader = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
  const member = await startApi();
  const health = createServer((_, response) => response.end());
  await once(health.listen(0, "127.0.0.1"), "listening");
  const HEALTH = `http://127.0.0.1:${(health.address() as AddressInfo).port}/`;
  const env = { SYNOD_ENDPOINT: member.url, PIPE: pipe, HEALTH };
  const program = new Program(["sh", "-c", `exec "$0" "$1" ${line}`, process.execPath, MAIN], env);
  onTestFinished(async () => {
    program.child.kill();
    await program.ended;
    health.close();
    closeSync(reader);
    await scratch.clean();
  });
  const isBlocking = (): boolean => {
    const [, flags = ""] = /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/${program.child.pid}/fdinfo/2`, "utf8")) ?? [];
    return (Number.parseInt(flags, 8) & constants.O_NONBLOCK) === 0;
  };
  /** Breaks the connection as a restart of the member does, and waits for the next one. */
  const reconnect = async (): Promise<void> => {
    await expect.poll(() => member.service.watches.size).toBeGreaterThan(0);
    const old = connectionsTo(member.port);
    for (const socket of old) socket.destroy();
    await expect.poll(() => connectionsTo(member.port).some((socket) => !old.includes(socket))).toBe(true);
  };
  return { health, isBlocking, reconnect };
}

describe.runIf(process.platform === "linux")("on Linux", () => {
  it.each(["lock job", "elect --health $HEALTH --listen 127.0.0.1:0 job", "register --health $HEALTH job here"])(
    "synod %s leaves its pipe blocking while sockets close",
    async (args) => {
      const { health, isBlocking, reconnect } = await startWithPipe(`${args} -- sleep 600 > $PIPE 2>&1`);
      if (args.includes("--health")) await once(health, "request");
      await reconnect();
      expect(isBlocking()).toBe(true);
    },
  );

  it("synod watch leaves its standard error blocking", async () => {
    const { isBlocking, reconnect } = await startWithPipe("watch p/ 2> $PIPE");
    await reconnect();
    expect(isBlocking()).toBe(true);
  });
});
