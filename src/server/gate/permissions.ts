import {
  compareKeys,
  includesKey,
  isOneKey,
  isToTheEnd,
  type KeyRange,
  keysWithPrefix,
} from "../../store/key-range.ts";
import type { ByteQuota } from "../../store/owners/owner.ts";
import type { Permission, RuleLimits } from "../../security/access/access-file.ts";

interface Grant extends RuleLimits {
  readonly may: Permission | "administer";
  readonly prefix?: string;
}

/** The set of keys covered by a list of prefixes. */
export class KeySet {
  readonly isAll: boolean;
  readonly isEmpty: boolean;
  readonly prefixes: readonly string[];
  readonly #ranges: readonly KeyRange[];

  constructor(grants: readonly Grant[]) {
    const prefixes = grants.map(({ prefix = "" }) => prefix);
    this.prefixes = [...new Set(prefixes)];
    this.isAll = prefixes.includes("");
    this.isEmpty = prefixes.length === 0;
    this.#ranges = prefixes.map((prefix) => keysWithPrefix(Buffer.from(prefix)));
  }

  /** Whether one prefix covers all possible keys of `range`. It never looks at stored keys, so it cannot leak them. */
  covers(range: KeyRange): boolean {
    return this.isAll || this.#ranges.some((allowed) => isInside(range, allowed));
  }
}

/** Whether `range` lies within `allowed`, the range of a prefix. That always has an end, because UTF-8 has no 0xff. */
function isInside(range: KeyRange, allowed: KeyRange): boolean {
  if (isOneKey(range)) return includesKey(allowed, range.start);
  if (isToTheEnd(range)) return false;
  return compareKeys(range.start, allowed.start) >= 0 && compareKeys(range.end, allowed.end) <= 0;
}

function smallest(limits: readonly (number | undefined)[]): number | null {
  const given = limits.filter((limit) => limit !== undefined);
  return given.length === 0 ? null : given.reduce((one, other) => Math.min(one, other));
}

/** A principal's permissions: the union of its rules. */
export class Permissions {
  static readonly NONE = new Permissions([]);
  static readonly ALL_KEYS = new Permissions([{ may: "write" }]);
  static readonly EVERYTHING = new Permissions([{ may: "write" }, { may: "backup" }, { may: "administer" }]);

  readonly read: KeySet;
  readonly write: KeySet;
  readonly backup: boolean;
  /** May change members and leadership. No rule grants this. */
  readonly administer: boolean;
  readonly quotas: readonly ByteQuota[];
  /** The most leases that the principal may hold. Null means no limit. */
  readonly maxLeases: number | null;
  readonly maxWatches: number | null;
  readonly #grants: ReadonlySet<string>;

  constructor(grants: readonly Grant[]) {
    this.read = new KeySet(grants.filter(({ may }) => may === "read" || may === "write"));
    this.write = new KeySet(grants.filter(({ may }) => may === "write"));
    this.backup = grants.some(({ may }) => may === "backup");
    this.administer = grants.some(({ may }) => may === "administer");
    this.quotas = grants.flatMap(({ prefix = "", maxBytes }) =>
      maxBytes === undefined ? [] : [{ prefix: Buffer.from(prefix), maxBytes }],
    );
    this.maxLeases = smallest(grants.map(({ maxLeases }) => maxLeases));
    this.maxWatches = smallest(grants.map(({ maxWatches }) => maxWatches));
    this.#grants = new Set(grants.map(({ may, prefix = "" }) => `${may} ${prefix}`));
  }

  get isEmpty(): boolean {
    return this.#grants.size === 0;
  }

  /** Whether these permissions still include every grant in `earlier`. */
  keeps(earlier: Permissions): boolean {
    return this === earlier || [...earlier.#grants].every((grant) => this.#grants.has(grant));
  }
}
