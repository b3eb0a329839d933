import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { Gate } from "../../../src/server/gate/gate.ts";
import { SecurityFiles } from "../../../src/security/access/tls-and-access-files.ts";
import type { WatchReader, WatchRequest } from "../../../src/store/watch-types.ts";
import { scheduler } from "../../../src/net/scheduler/scheduler.ts";
import { keysWithPrefix } from "../../../src/store/key-range.ts";
import { FakeService } from "../http/fake-service.ts";

const WATCHES = 200;
const ignore = (): void => {};

/** Lets the test hand changes to the watches itself. */
class Watched extends FakeService {
  readonly readers: WatchReader[] = [];

  override watch(request: WatchRequest, reader: WatchReader): ReturnType<FakeService["watch"]> {
    this.readers.push(reader);
    return super.watch(request, reader);
  }
}

it("the watches of a client that loses a rule end over several turns, and get no change meanwhile", async () => {
  const directory = await mkdtemp(join(tmpdir(), "synod-access-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const allow = (...prefixes: string[]): Promise<void> => {
    const rules = prefixes.map((prefix) => ({ commonName: "app", prefix, may: "read" }));
    return writeFile(join(directory, "access.json"), JSON.stringify({ clients: "Require", rules }));
  };
  await allow("a/", "b/");
  const [service, files] = [new Watched(), await SecurityFiles.read(directory)];
  const output = { log: { info: ignore, warn: ignore }, metrics: { refused: ignore, servedPlain: ignore } };
  const client = new Gate({ service, keys: null, files, nowMs: Date.now, ...output }).forCommonName("app");
  const counts = { taken: 0, ended: 0 };
  const watch = (prefix: string): unknown =>
    client.service.watch(
      { ...keysWithPrefix(Buffer.from(prefix)), from: null },
      {
        take: () => ++counts.taken > 0,
        ended: () => {
          counts.ended += 1;
          scheduler.anticipate(1);
        },
      },
    );
  for (let index = 0; index < WATCHES; index++) watch("a/");

  await allow("b/");
  await files.refresh();
  expect(counts.ended).toBeLessThan(WATCHES / 10);
  watch("b/");
  for (const reader of service.readers) reader.take({ changes: [], next: { revision: 9, skip: 0 } });
  await expect.poll(() => counts).toEqual({ taken: 1, ended: WATCHES });

  await allow();
  await files.refresh();
  await expect.poll(() => counts.ended).toBe(WATCHES + 1);
});
