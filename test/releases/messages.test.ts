// Never edit the fixtures of a released version to make this pass: its members and clients send and expect these bytes.
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { messagesFile, neighbouringVersions } from "../../tools/release/fixtures.ts";
import { encodeSamples, SAMPLES } from "../fixtures/messages/all.ts";

const RELEASES = neighbouringVersions().map((version) => ({
  version,
  saved: JSON.parse(readFileSync(messagesFile(version), "utf8")) as Record<string, string>,
}));

describe.each(RELEASES)("the messages of version $version", ({ saved }) => {
  it.each(SAMPLES.filter(({ name }) => name in saved).map((sample) => [sample.name, sample] as const))(
    "decode to what that version meant: %s",
    (name, { value, decode }) => {
      expect(decode(Uint8Array.from(Buffer.from(saved[name] as string, "hex")))).toEqual(value);
    },
  );

  it("are all still sent with the same bytes", () => {
    expect(encodeSamples()).toMatchObject(saved);
  });
});

describe("the samples of messages", () => {
  it("have distinct names", () => {
    expect(Object.keys(encodeSamples())).toEqual(SAMPLES.map(({ name }) => name));
  });

  it("are each in the fixtures of some version", () => {
    const missing = SAMPLES.map(({ name }) => name).filter((name) => !RELEASES.some(({ saved }) => name in saved));
    expect(
      missing,
      "Make the fixtures as docs/contributing/releasing.md says, for a version that is not released",
    ).toEqual([]);
  });
});
