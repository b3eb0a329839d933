import { assert } from "../base/codec/assert.ts";

/**
 * Identifies one member: 32 lowercase hex digits, generated randomly when its data directory is created. Promises,
 * votes and ballots belong to this id, never to the member's name. A member that lost its disk therefore comes back as
 * a different one (rule 13, lost disk, new member).
 */
export type MemberId = string & { readonly __brand: "MemberId" };

/** A position in the log. The first slot is 1; 0 means "before the first slot". */
export type Slot = number & { readonly __brand: "Slot" };

export const ID_PATTERN = /^[0-9a-f]{32}$/;
/**
 * Like etcd, we allow almost any member name. The exceptions are commas and equals signs, which would break a list of
 * peers, and control characters, which would garble a terminal.
 */
// oxlint-disable-next-line no-control-regex
export const NAME_PATTERN = /^[^\u0000-\u001f\u007f-\u009f,=]{1,255}$/u;
export const NAME_RULE = '1 to 255 characters, without ",", "=" or control characters';

/** Owns `ZERO_BALLOT`. No member ever has this id. */
export const NO_MEMBER_ID = "00000000000000000000000000000000" as MemberId;

/** Whether `text` has the form of a member id. */
export function isMemberId(text: string): text is MemberId {
  return ID_PATTERN.test(text);
}

/** Whether `text` has the form of a cluster id: 32 lowercase hex digits. */
export function isClusterId(text: string): boolean {
  return ID_PATTERN.test(text);
}

/** Sorts members by name, with `n2` before `n10`. Loading `Intl.Collator` would slow down `synod status`. */
export function compareMemberNames(left: string, right: string): number {
  const [a = "", b = ""] = [left, right].map((name) =>
    name.toLowerCase().replace(/\d+/g, (digits) => digits.padStart(255, "0")),
  );
  return Number(a > b) - Number(a < b);
}

/** Whether `text` can be the name of a member. */
export function isMemberName(text: string): boolean {
  return NAME_PATTERN.test(text) && text.isWellFormed();
}

/** Returns `text` as a member id. Throws unless it has the right form. */
export function memberId(text: string): MemberId {
  assert(isMemberId(text), `a member id has 32 lowercase hex digits, not "${text}"`);
  return text;
}

/** Returns `value` as a slot number. Throws unless it is a safe integer and not negative. */
export function slot(value: number): Slot {
  assert(Number.isSafeInteger(value) && value >= 0, `a slot is a non-negative safe integer, not ${value}`);
  return value as Slot;
}
