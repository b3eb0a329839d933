import { expect, it, onTestFinished } from "vitest";
import type { Consistency, Query, QueryResult } from "../../src/api/service.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { FakeService } from "../server/http/fake-service.ts";
import { json, startApi } from "../server/http/fixture.ts";
import { Program } from "../harness/program.ts";
import { MAIN } from "../harness/paths.ts";

/** Refuses to say who leads. */
class Secretive extends FakeService {
  override read(query: Query, consistency: Consistency, done: (outcome: QueryResult | SynodError) => void): void {
    if (query.type === "range" && query.order?.descending === false) done(new SynodError("SYNOD_ERR_BUSY"));
    else super.read(query, consistency, done);
  }
}

it("synod elect --listen answers with its own token as soon as it leads, whatever it has heard of others", async () => {
  const { url } = await startApi({}, new Secretive());
  const flags = ["--endpoint", url, "--value", "pod-1", "--listen", "127.0.0.1:0"];
  const program = new Program([process.execPath, MAIN, "elect", "billing", ...flags]);
  onTestFinished(() => void program.child.kill());
  await program.says(/leads billing with the token 2/);
  const [, status = ""] = /GET (\S+) shows/.exec(program.output) ?? [];
  expect((await json(fetch(`${status}?probe=1`))).body).toMatchObject({
    name: "billing",
    leads: true,
    remainingMs: expect.any(Number),
    leader: { value: "pod-1", key: expect.stringMatching(/^billing\//), token: 2 },
  });
  program.child.kill();
  expect(await program.ended).toBe(0);
});

/** Takes the permission to read away when the test says so. */
class Revoking extends FakeService {
  isRevoked = false;

  override read(query: Query, consistency: Consistency, done: (outcome: QueryResult | SynodError) => void): void {
    if (this.isRevoked) done(new SynodError("SYNOD_ERR_FORBIDDEN"));
    else super.read(query, consistency, done);
  }
}

it.each([[[]], [["--", "sh", "-c", "trap '' TERM; echo job $$; exec sleep 600"]]])(
  "synod elect --listen %j ends its job and prints a coded error when it loses its permission",
  async (command) => {
    const service = new Revoking();
    const { url } = await startApi({}, service);
    const flags = ["--endpoint", url, "--ttl", "5", "--listen", "127.0.0.1:0"];
    const program = new Program([process.execPath, MAIN, "elect", "billing", ...flags, ...command]);
    onTestFinished(() => void program.child.kill());
    await program.says(command.length > 0 ? /job \d+/ : /leads billing/);
    // One watch is on the lock's own key, and one follows the leader.
    await expect.poll(() => service.watches.size).toBe(2);
    service.isRevoked = true;
    service.watches.endAll(new SynodError("SYNOD_ERR_FORBIDDEN"));
    expect(await program.ended).toBe(125);
    expect(program.output).toMatch(/^SYNOD_ERR_FORBIDDEN: /m);
    expect(program.output).not.toMatch(/^\s+at /m);
  },
);

it("synod elect --help lists only the exit codes that it can return", async () => {
  const program = new Program([process.execPath, MAIN, "elect", "--help"]);
  expect(await program.ended).toBe(0);
  expect(program.output).toMatch(/^ {2}125 /m);
  expect(program.output).not.toMatch(/^ {2}11[345] /m);
});
