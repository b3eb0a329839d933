import { expect, it } from "vitest";
import { type Facts, type Plan, planRootPassword } from "../../../src/etcd/users/root-password-plan.ts";

/** A member that has restarted with a new password in its settings. Root's password is as the member last saw it. */
const RESTARTED: Facts = {
  isInForce: false,
  applied: null,
  hashAtStart: "first",
  saved: { own: "own", seen: "first" },
  isEnabled: true,
  rootHash: "first",
  isCaughtUp: false,
  matches: "neither",
};
const RUNNING = { isInForce: true, applied: "password" };
const DISABLED = { isEnabled: false, rootHash: "" };
const CHANGED = { rootHash: "second" };

it.each<[string, Partial<Facts>, Plan["step"], boolean]>([
  ["has restarted with the password that it applied", { matches: "own" }, "serve", true],
  ["has restarted with root's password", { matches: "root" }, "serve", true],
  ["has restarted with a new password", {}, "catchUp", false],
  ["has applied its password, but not replayed that yet", { matches: "own", ...DISABLED }, "catchUp", true],
  ["is new", { saved: null, ...DISABLED }, "catchUp", false],
  ["serves, and gets a new password", RUNNING, "catchUp", true],
  ["serves, and has not recorded its password yet", { isInForce: true, matches: "root" }, "catchUp", true],
])("before catching up, a member that %s", (_, facts, step, isInForce) => {
  expect(planRootPassword({ ...RESTARTED, ...facts })).toEqual({ step, isInForce });
});

it.each<[string, Partial<Facts>, Plan["step"]]>([
  ["finds authentication disabled", { saved: null, ...DISABLED }, "set"],
  ["finds it disabled, though it once applied its password", { matches: "own", ...DISABLED }, "set"],
  ["has restarted with a new password", {}, "set"],
  ["gets a new password while it runs, also after another member's change", { ...RUNNING, ...CHANGED }, "set"],
  ["has restored a backup with another password", { saved: null }, "set"],
  ["has no record, and started without a root password", { saved: null, hashAtStart: "", ...CHANGED }, "set"],
  ["finds that root has its password", { matches: "root", ...RUNNING, ...CHANGED }, "keep"],
  ["has applied its password before", { matches: "own", ...RUNNING, ...CHANGED }, "keep"],
  ["was down while root's password changed", CHANGED, "keep"],
  ["has no record, and was down while root's password changed", { saved: null, ...CHANGED }, "keep"],
  ["has joined without data", { saved: {}, hashAtStart: "" }, "keep"],
])("after catching up, a member that %s", (_, changes, step) => {
  const facts = { ...RESTARTED, ...changes, isCaughtUp: true };
  expect(planRootPassword(facts)).toEqual({ step, isInForce: facts.isInForce });
});
