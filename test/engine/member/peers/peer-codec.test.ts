import { expect, it } from "vitest";
import { codecUpTo } from "../../../../src/engine/member/peers/peer-codec.ts";
import { STORE } from "../../../../src/store/store-state.ts";
import { addNextVersion, NEXT_VERSION } from "../../../support/next-release/next-version.ts";

it("a member acts like an earlier release while it holds the state version, unless its directory is newer", ({
  onTestFinished,
}) => {
  onTestFinished(addNextVersion());
  expect(codecUpTo(STORE, undefined, 1).newest).toBe(NEXT_VERSION);
  expect(codecUpTo(STORE, 1, 1).newest).toBe(1);
  expect(codecUpTo(STORE, 1, 2).newest).toBe(2);
  expect(codecUpTo(STORE, 99, 1).newest).toBe(NEXT_VERSION);
});
