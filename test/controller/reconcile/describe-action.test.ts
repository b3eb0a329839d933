import { describe, expect, it } from "vitest";
import { fingerprint, parseKey } from "../../../src/security/cluster-key/key.ts";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import type { Action } from "../../../src/controller/plan/actions.ts";
import { describeAction } from "../../../src/controller/reconcile/describe-action.ts";
import { observe } from "../plan/observation.ts";

const messageOf = (action: Action): string => describeAction(action, observe({}))?.message ?? "";

describe("the Events of a key rotation", () => {
  const [first, second, third] = ["1", "2", "3"].map((digit) => parseKey(digit.repeat(64), "test")) as [
    never,
    never,
    never,
  ];

  it("say that members accept the old key until they restart or get the next one", () => {
    const ring = new KeyRing([first]);
    ring.update([second, first]);
    ring.update([second]);
    expect(ring.fingerprints).toContain(fingerprint(first));
    expect(messageOf({ type: "dropPreviousKey" })).toMatch(
      /previous key was removed from the Secret demo-key\. .* still accept it until they restart or the key is rotated again/,
    );
    expect(messageOf({ type: "rotateKey", rotatedAt: "now" })).toMatch(/still accept the previous key/);
    for (const message of [messageOf({ type: "dropPreviousKey" }), messageOf({ type: "rotateKey", rotatedAt: "now" })])
      expect(message).not.toMatch(/no longer valid|not valid|until all/);

    expect(new KeyRing([second]).fingerprints).not.toContain(fingerprint(first));
    ring.update([third, second]);
    expect(ring.fingerprints).not.toContain(fingerprint(first));
  });

  it("say how to revoke a leaked key", () => {
    expect(messageOf({ type: "dropPreviousKey" })).toContain(
      "If it was leaked, restart them by changing spec.restartedAt",
    );
  });
});
