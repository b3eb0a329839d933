import { expect, it } from "vitest";
import { whenFilesAreFree } from "../../../../src/engine/storage/disk/file-system.ts";

function failure(code: string): Error {
  return Object.assign(new Error(`${code}: it failed`), { code });
}

it.each(["EMFILE", "ENFILE"])("waits while no file can be opened (%s)", async (code) => {
  const outcomes = [failure(code), failure(code), "a file"];
  const waiting: string[] = [];
  const opened = await whenFilesAreFree(
    async () => {
      const outcome = outcomes.shift();
      if (outcome instanceof Error) throw outcome;
      return outcome;
    },
    ({ message }) => void waiting.push(message),
  );
  expect(opened).toBe("a file");
  expect(waiting).toEqual([`${code}: it failed`]);
});

it("reports every other error at once", async () => {
  const open = (): Promise<never> => Promise.reject(failure("EIO"));
  await expect(whenFilesAreFree(open, () => expect.unreachable())).rejects.toThrow("EIO");
});
