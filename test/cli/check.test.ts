import { describe, expect, it, onTestFinished } from "vitest";
import type { Consistency, Query, QueryResult } from "../../src/api/service.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { FakeService } from "../server/http/fake-service.ts";
import { startApi } from "../server/http/fixture.ts";
import { SYNOD, synod } from "../harness/process/separate-members.ts";
import { Program } from "../harness/program.ts";

const check = (url: string, ...flags: string[]) => synod(["check", "--endpoint", url, ...flags]);

/** A member whose reads never see a write. */
class Forgetful extends FakeService {
  override read(_query: Query, _consistency: Consistency, done: (outcome: QueryResult) => void): void {
    done({ type: "range", revision: 1, items: [], more: false, count: 0 });
  }
}

describe("synod check", () => {
  it("writes, reads and deletes a key, and leaves nothing behind", async () => {
    const { url } = await startApi();
    const { code, output } = await check(url);
    expect(output).toMatch(/^wrote (synod\/check\/\S+) in [\d.]+ ms\nread \1 in [\d.]+ ms\ndeleted \1 in [\d.]+ ms\n$/);
    expect(code).toBe(0);
    const left = (await (await fetch(`${url}/v1/kv?prefix=synod/`)).json()) as { items: unknown[]; revision: number };
    expect(left.items).toEqual([]);
    expect(left.revision).toBe(3);
  });

  it("waits for a cluster that is not serving yet", async () => {
    const { url, service } = await startApi();
    service.refuse = (request) => (request <= 3 ? new SynodError("SYNOD_ERR_BUSY") : null);
    expect(await check(url)).toMatchObject({ code: 0 });
    expect(service.requests).toBeGreaterThan(3);
  });

  it("passes a healthy cluster with --wait 0", async () => {
    expect(await check((await startApi()).url, "--wait", "0")).toMatchObject({ code: 0 });
  });

  it("fails with an error code if no member serves in time", async () => {
    const { code, output } = await check("http://127.0.0.1:1", "--wait", "1");
    expect(output).toMatch(/^SYNOD_ERR_\w+: .*[Nn]o response within 1000 ms/);
    expect(code).toBe(1);
  });

  it("fails --follow when an acknowledged write is gone", async () => {
    const { url } = await startApi({}, new Forgetful());
    const writer = new Program([...SYNOD, "check", "--endpoint", url, "--follow"]);
    onTestFinished(() => void writer.child.kill());
    await writer.says(/SYNOD_ERR_WRITE_LOST/);
    writer.child.kill();
    expect(await writer.ended).toBe(1);
    expect(writer.output).toMatch(/^SYNOD_ERR_WRITE_LOST: .*went back from 1 to 0/m);
  });

  it("reports a stale read", async () => {
    const { url } = await startApi({}, new Forgetful());
    const { code, output } = await check(url);
    expect(output).toMatch(/SYNOD_ERR_WRITE_LOST: Stale read/);
    expect(code).toBe(1);
  });
});
