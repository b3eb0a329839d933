import { expect, it } from "vitest";
import type { Action } from "../../../src/controller/plan/actions.ts";
import { describeAction } from "../../../src/controller/reconcile/describe-action.ts";
import { observe } from "../plan/observation.ts";

const messageOf = (action: Action): string => describeAction(action, observe({}))?.message ?? "";

it("the Events of a key rotation say how long members accept the old key, and ask for no restart", () => {
  const [rotated, dropped] = [
    messageOf({ type: "rotateKey", rotatedAt: "now" }),
    messageOf({ type: "dropPreviousKey" }),
  ];
  expect(rotated).toMatch(/still accept the previous key/);
  expect(dropped).toMatch(/previous key was removed from the Secret demo-key\. .* refuses it within a minute/);
  for (const message of [rotated, dropped]) expect(message).not.toMatch(/no longer valid|not valid|until all|restart/);
});
