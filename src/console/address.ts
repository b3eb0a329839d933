import { hexOf } from "../base/text/byte-text.ts";

export type Query = Readonly<Record<string, string | number | undefined>>;

/** Everything that a reload or a link must restore: `#/VIEW?NAME=VALUE`. The values are byte strings. */
export interface Address {
  readonly view: string;
  readonly prefix?: string;
  readonly key?: string;
  readonly revision?: string;
  readonly format?: string;
  readonly diff?: string;
  readonly id?: string;
}

/** Encodes byte strings as a URL query. `URLSearchParams` would replace bytes that are not UTF-8. */
export function queryText(query: Query): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== "");
  const pairs = given.map(
    ([name, value]) => `${name}=${String(value).replace(/[^\w./-]/g, (byte) => `%${hexOf(byte)}`)}`,
  );
  return pairs.length === 0 ? "" : `?${pairs.join("&")}`;
}

export function linkTo({ view, ...query }: Address): string {
  return `#/${view}${queryText(query)}`;
}

export function parseAddress(hash: string): Address {
  const pairs = Array.from(hash.matchAll(/[?&](\w+)=([^&]+)/g), ([, name, value = ""]) => [
    name,
    value.replace(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(parseInt(hex, 16))),
  ]);
  return { ...Object.fromEntries(pairs), view: /^#\/(\w+)/.exec(hash)?.[1] ?? "members" };
}
