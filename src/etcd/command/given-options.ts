import { badRequest } from "../../base/input/checks.ts";
import { editDistance, nearest } from "../../base/input/nearest.ts";
import { describeKind, parseValue } from "./go-values.ts";
import { isAboutSecurity } from "./option.ts";
import { type OptionName, OPTIONS } from "./option-table.ts";

/** Undefined for an unknown name. Many options had the prefix `experimental-` until etcd 3.6. */
export function findOption(name: string): OptionName | undefined {
  return [name, name.replace(/^experimental-/, "")].find((each): each is OptionName => Object.hasOwn(OPTIONS, each));
}

export function suggestion(name: string): string {
  const meant = nearest(name, Object.keys(OPTIONS));
  return meant === undefined ? "" : ` Did you mean ${meant}?`;
}

/** The security option of which the unknown `name` is probably a typo, if any. */
export function misspelledSecurity(name: string): OptionName | undefined {
  const meant = findOption(nearest(name, Object.keys(OPTIONS).filter(isAboutSecurity)) ?? "");
  return meant !== undefined && editDistance(name, meant) <= Math.min(2, meant.length / 4) ? meant : undefined;
}

interface Entry {
  readonly value: string | number | boolean;
  /** How the user wrote the option, such as `--name` or `ETCD_NAME`. */
  readonly source: string;
}

/** The options that the user gave. An option that is missing or empty reads as undefined. */
export class Given {
  readonly entries = new Map<OptionName, Entry>();
  /** The member logs these sentences as warnings when it starts. */
  readonly warnings: string[] = [];

  /** Parses and stores an option's value. As in Go, the last value wins. Throws `SYNOD_ERR_BAD_REQUEST`. */
  set(name: OptionName, text: string, source: string): void {
    const { kind } = OPTIONS[name];
    const value = parseValue(kind, text);
    if (value === null) throw badRequest(`${source} must be ${describeKind(kind)}, not ${JSON.stringify(text)}.`);
    if (value === "" && name.startsWith("root-password")) throw badRequest(`${source} is empty.`);
    if (value === "") this.entries.delete(name);
    else this.entries.set(name, { value, source });
  }

  /** Whether the option has a value other than false. */
  has(name: OptionName): boolean {
    return this.boolean(name) ?? this.entries.has(name);
  }

  text(name: OptionName): string | undefined {
    return this.entries.get(name)?.value.toString();
  }

  /** An integer, or a duration in milliseconds. */
  number(name: OptionName): number | undefined {
    const value = this.entries.get(name)?.value;
    return typeof value === "number" ? value : undefined;
  }

  boolean(name: OptionName): boolean | undefined {
    const value = this.entries.get(name)?.value;
    return typeof value === "boolean" ? value : undefined;
  }

  list(name: OptionName): string[] | undefined {
    const items = this.text(name)?.split(",");
    return items && [...new Set(items.map((item) => item.trim()))];
  }
}

/** Leaves out undefined fields, which the options of a member do not allow. */
export function defined<T extends object>(fields: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as never;
}
