import { slot } from "../../../src/paxos/ids.ts";
import { NodeFileSystem } from "../../../src/engine/storage/disk/file-system.ts";
import { openStorage } from "../../../src/engine/storage/open.ts";
import { VolatileFileSystem } from "../../harness/process/volatile-file-system.ts";
import { accepted, BOOTSTRAP, snapshotHandle, stream } from "./fixtures.ts";

/**
 * A process for tests. It opens `directory`, saves a bootstrap record, then appends slots 1, 2, 3, … and prints each
 * one that is durable. Now and then it writes a snapshot. `ignored` selects syncs that are skipped: `datasync:` or
 * `syncDirectory:` and the end of a path.
 */
const [directory = "", kind = "real", ignored = ""] = process.argv.slice(2);
const [ignoredKind, ignoredPath = ""] = ignored.split(":");
const ignore = (sync: string, path: string): boolean => sync === ignoredKind && path.endsWith(ignoredPath);
const fileSystem = kind === "real" ? new NodeFileSystem() : new VolatileFileSystem(ignore);
const say = (line: string): void => void process.stdout.write(`${line}\n`);

try {
  let next = 1;
  const append = (): void => storage.append([accepted(first + next, 1, `value ${first + next}`.padEnd(300))], next++);
  let first = 0;
  let snapshot = 0;
  const storage = await openStorage({
    fileSystem,
    directory,
    memberName: "one",
    options: { segmentBytes: 64 * 1024 },
    listener: {
      onDurable: (record) => {
        say(`durable ${first + record}`);
        if (record % 400 === 0) snapshot = first + record;
        append();
      },
      onSyncFailed: (error) => say(`failed ${error.message}`),
    },
  });
  const { recovered } = storage;
  first = recovered.entries.at(-1)?.slot ?? recovered.snapshot?.slot ?? 0;
  const slots = recovered.entries.map((entry) => entry.slot);
  const holes = slots.filter((at, index) => at !== slot((recovered.snapshot?.slot ?? 0) + index + 1)).length;
  say(
    `open ${first} holes ${holes} snapshot ${recovered.snapshot?.slot ?? 0} bootstrapped ${storage.bootstrap !== null} as ${storage.identity.id}`,
  );
  if (kind !== "look") {
    await storage.saveBootstrap(BOOTSTRAP);
    say("bootstrapped");
    append();
    for (let written = 0; ;) {
      await new Promise((resolve) => setImmediate(resolve));
      if (snapshot === written) continue;
      written = snapshot;
      await storage.writeSnapshot(snapshotHandle(written), stream(new Uint8Array(1000)));
      say(`snapshot ${written}`);
    }
  }
  await storage.close();
} catch (error) {
  say(`error ${(error as { code?: string }).code ?? "none"} ${(error as Error).message}`);
}
