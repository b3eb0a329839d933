import { mkdtemp, rm } from "node:fs/promises";
import { existsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { DiskThread } from "../../../../src/engine/storage/disk/disk-thread.ts";
import type { DurableWriter } from "../../../../src/engine/storage/interface.ts";
import { NodeFileSystem } from "../../../../src/engine/storage/disk/file-system.ts";
import type { FileHandle } from "../../../../src/engine/storage/interface.ts";

const files = new NodeFileSystem();
let directory = "";
let writer: DurableWriter;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "synod-durable-"));
  writer = files.durableWriter();
});

afterEach(async () => {
  await writer.close();
  await rm(directory, { recursive: true, force: true });
});

function write(file: FileHandle, bytes: Uint8Array, position: number): Promise<void> {
  return new Promise((resolve, reject) =>
    writer.write(file, bytes, position, (error) => (error === null ? resolve() : reject(error))),
  );
}

it("writes to several files at the given positions", async () => {
  const [one, two] = [
    await files.open(join(directory, "one"), "create"),
    await files.open(join(directory, "two"), "create"),
  ];
  await write(one, Uint8Array.of(1, 2, 3), 2);
  await write(two, Uint8Array.of(4), 0);
  await write(one, Uint8Array.of(9), 3);
  expect([...(await one.read(0, 10))]).toEqual([0, 0, 1, 9, 3]);
  expect([...(await two.read(0, 10))]).toEqual([4]);
  await Promise.all([one.close(), two.close()]);
});

it.each([DiskThread.MAX_BYTES, DiskThread.MAX_BYTES + 1])("writes %i bytes", async (length) => {
  const file = await files.open(join(directory, "large"), "create");
  const bytes = Uint8Array.from({ length }, (_, index) => index % 251);
  await write(file, bytes, 512);
  expect(Buffer.compare(await file.read(512, length + 1), bytes)).toBe(0);
  await file.close();
});

// Linux lets everybody write to /dev/null, nobody write to /dev/full, and nobody sync either. So the error tells which
// calls the kernel got, and in which order.
it.runIf(process.platform === "linux").each([
  ["syncs", "/dev/null", /EINVAL.*fdatasync/],
  ["writes before it syncs", "/dev/full", /ENOSPC.*write/],
])("%s, at every size and position", async (_, path, error) => {
  const device = await files.open(path, "write");
  const bytes = new Uint8Array(32 * DiskThread.MAX_BYTES);
  for (let power = 2; power <= bytes.length; power *= 2)
    for (const length of [power - 1, power, power + 1])
      for (const position of [0, 1, 4_096, 5 * 2 ** 30])
        await expect(write(device, bytes.subarray(0, length), position), `${length} at ${position}`).rejects.toThrow(
          error,
        );
  await device.close();
});

it("writes beyond 4 GiB", async () => {
  const file = await files.open(join(directory, "sparse"), "create");
  const far = 5 * 2 ** 30;
  await write(file, Uint8Array.of(7), far);
  expect([...(await file.read(far, 2))]).toEqual([7]);
  await file.close();
});

it.runIf(existsSync("/dev/full"))(
  "reports a full disk with its error code, and can write again afterwards",
  async () => {
    const [full, file] = [await files.open("/dev/full", "write"), await files.open(join(directory, "one"), "create")];
    await expect(write(full, Uint8Array.of(1), 0)).rejects.toMatchObject({ code: "ENOSPC" });
    await write(file, Uint8Array.of(1), 0);
    expect(await file.size()).toBe(1);
    await Promise.all([full.close(), file.close()]);
  },
);

it("reports failed writes, also after it was closed", async () => {
  const [readOnly, file] = [
    await files.open(import.meta.filename, "read"),
    await files.open(join(directory, "one"), "create"),
  ];
  await expect(write(readOnly, Uint8Array.of(1), 0)).rejects.toMatchObject({ code: "EBADF" });
  await writer.close();
  await expect(write(file, Uint8Array.of(1), 0)).rejects.toThrow("has ended");
  await Promise.all([readOnly.close(), file.close()]);
});
