import { boolean, type Check, type Fields, integer, mapped, object, oneOf, optional } from "../base/input/checks.ts";
import type { RangeOrder, RangeQuery, RevisionFilter } from "../store/records.ts";

/** Which keys of a range a read returns, and in which order. */
export interface Selection {
  /** `keys` omits the values, and `count` omits the items. */
  readonly only?: "keys" | "count";
  /** Inclusive bounds on the revisions of the keys. They apply before `order` and `limit`, and not to `count`. */
  readonly filter?: Partial<RevisionFilter>;
  /** Default: ascending by key. */
  readonly order?: Pick<RangeOrder, "by"> & Partial<RangeOrder>;
}

export type CheckedSelection = Pick<RangeQuery, keyof Selection>;

export const NO_BOUNDS = { minModRevision: 0, maxModRevision: 0, minCreateRevision: 0, maxCreateRevision: 0 };

const bounds = object<Partial<RevisionFilter>>({
  minModRevision: integer,
  maxModRevision: integer,
  minCreateRevision: integer,
  maxCreateRevision: integer,
});
const filter: Check<RevisionFilter> = mapped(bounds, (given) => ({ ...NO_BOUNDS, ...given }));

const direction = object<NonNullable<Selection["order"]>>(
  { by: oneOf("key", "version", "createRevision", "modRevision", "value"), descending: optional(boolean) },
  ["by"],
);
const order: Check<RangeOrder> = mapped(direction, (given) => ({ descending: false, ...given }));

export const SELECTION: Fields<CheckedSelection> = {
  only: optional(oneOf("keys", "count")),
  filter: optional(filter),
  order: optional(order),
};
