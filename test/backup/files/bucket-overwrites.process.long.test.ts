import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { FakeBucket, listing, refuse } from "./fake-bucket.ts";

const NAME = "a.backup";

function save(fake: FakeBucket, text: string, nameHasDigest: boolean = false): Promise<void> {
  const staged = join(fake.home, randomUUID());
  writeFileSync(staged, text);
  return fake.open().add(NAME, staged, nameHasDigest);
}

describe.each(["honors", "ignores", 501, 400] as const)("a store whose answer to If-None-Match is: %s", (condition) => {
  it("keeps the first backup of a name, and nothing else", async () => {
    const fake = await FakeBucket.start(condition);
    const first = "first".repeat(500_000);
    await save(fake, first);
    await expect(save(fake, "second")).rejects.toThrow("a.backup exists");
    expect([...fake.objects].map(([name, text]) => [name, text === first])).toEqual([[NAME, true]]);
  });

  it("keeps the backup of the one save that succeeds, in any order of the requests of several", async () => {
    const fake = await FakeBucket.start(condition);
    const texts = ["a", "b", "c"];
    const race = async (delaysMs: number[]): Promise<void> => {
      fake.objects.clear();
      const seen = new Set<string | undefined>([undefined]);
      fake.before = async () => {
        await new Promise((resolve) => setTimeout(resolve, delaysMs.pop()));
        seen.add(fake.objects.get(NAME));
      };
      const results = await Promise.allSettled(texts.map((text) => save(fake, text)));
      const saved = texts.filter((_, at) => results[at]?.status === "fulfilled");
      for (const result of results)
        if (result.status === "rejected") expect(result.reason).toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
      expect([...seen]).toEqual([undefined, ...saved]);
      expect([...fake.objects]).toEqual(saved.map((text) => [NAME, text]));
    };
    const delays = fc.array(fc.constantFrom(0, 5, 30), { minLength: 20, maxLength: 20 });
    await fc.assert(fc.asyncProperty(delays, race), { numRuns: 5, endOnFailure: true });
  });

  it("takes an archive's files, also large ones, and no other objects", async () => {
    const fake = await FakeBucket.start(condition);
    const names = new Set<string>();
    fake.before = (_, name) => names.add(name);
    await save(fake, "x".repeat(3_000_000), true);
    for (const _ of ["once", "again"]) await fake.open().put("a.segment", Buffer.from("log"));
    expect([...names]).toEqual([NAME, "a.segment"]);
    expect([...fake.objects.values()].map(({ length }) => length)).toEqual([3_000_000, 3]);
  });
});

describe("a store that ignores If-None-Match", () => {
  it.each(["PUT", "LIST"])("keeps a backup that is saved just before another save's %s", async (step) => {
    const fake = await FakeBucket.start("ignores");
    fake.before = async (method) => {
      if (method !== step) return;
      fake.before = () => {};
      // Before the listing, the rival has passed its own checks, so only its upload is left.
      if (step === "LIST") fake.objects.set(NAME, "rival");
      else await save(fake, "rival");
    };
    await expect(save(fake, "late")).rejects.toThrow("a.backup exists");
    expect([...fake.objects]).toEqual([[NAME, "rival"]]);
  });

  it("keeps a name reserved after a failed upload, which could still arrive", async () => {
    const fake = await FakeBucket.start("ignores");
    fake.before = (method, name, response) => method === "PUT" && name === NAME && refuse(response, 504, "Timeout");
    await expect(save(fake, "first")).rejects.toThrow("HTTP 504");
    fake.before = () => {};
    const [claim = ""] = fake.objects.keys();
    await expect(save(fake, "second")).rejects.toThrow(`delete s3://backups/${claim}`);
    fake.objects.delete(claim);
    await save(fake, "third");
    expect([...fake.objects]).toEqual([[NAME, "third"]]);
  });

  it.each(["its upload is refused", "the responses to its claim are lost"])("frees the name if %s", async (what) => {
    const fake = await FakeBucket.start("ignores");
    fake.before = (method, name, response) => {
      if (method !== "PUT") return;
      if (what.includes("claim")) {
        fake.objects.set(name, "");
        refuse(response, 504, "Timeout");
      } else if (name === NAME) refuse(response, 403, "QuotaExceeded");
    };
    await expect(save(fake, "first")).rejects.toMatchObject({ code: "SYNOD_ERR_BUCKET" });
    expect([...fake.objects]).toEqual([]);
  });

  it("gets no backup if its listings lag too", async () => {
    const fake = await FakeBucket.start("ignores");
    fake.before = (method, _, response) => method === "LIST" && response.end(listing([]));
    const refusal = { code: "SYNOD_ERR_BUCKET", message: expect.stringContaining("If-None-Match") };
    await expect(save(fake, "first")).rejects.toMatchObject(refusal);
    expect([...fake.objects]).toEqual([]);
  });

  it("takes a backup from a user who may neither replace nor delete objects", async () => {
    const fake = await FakeBucket.start("ignores");
    fake.before = (method, name, response) =>
      method !== "GET" && fake.objects.has(name) && refuse(response, 403, "AccessDenied");
    await save(fake, "first");
    await expect(save(fake, "second")).rejects.toThrow("a.backup exists");
  });
});

describe("a store that honors If-None-Match", () => {
  it("takes a backup from a user who may neither list nor delete", async () => {
    const fake = await FakeBucket.start();
    fake.before = (method, _, response) => ["LIST", "DELETE"].includes(method) && refuse(response, 403, "AccessDenied");
    await save(fake, "first");
    expect(fake.objects.get(NAME)).toBe("first");
  });

  it("gets the header again after one answer of 501", async () => {
    const fake = await FakeBucket.start();
    await save(fake, "first");
    fake.before = (_, name, response) => {
      if (name !== NAME) return;
      fake.before = () => {};
      refuse(response, 501, "NotImplemented");
    };
    await expect(save(fake, "second")).rejects.toThrow("a.backup exists");
    expect(fake.objects.get(NAME)).toBe("first");
  });
});
