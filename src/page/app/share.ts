/** A screen and a position in it. This is all that a URL contains. */
export interface Place {
  /** Such as `learn` or `missions/6-a-letter-from-the-past`. It is empty for the first screen. */
  readonly path: string;
  /** The script of free play or of a mission; null if nobody has changed it. */
  readonly script: string | null;
  /** Whether the player has switched a mission's rule on. */
  readonly isRuleOn: boolean;
  /** The answers given in a lesson. Without them, the link would stop at the first question. */
  readonly answers: readonly (readonly [part: number, choice: number])[];
  /** The index of the frame to show; null for the screen's default. */
  readonly at: number | null;
  /** Whether the link had a script that cannot be read, as when a chat program has cut it off. */
  readonly isCorrupt?: boolean;
}

/** The longest URL fragment that Share puts in a link. Some programs truncate longer ones, so it then saves a file. */
export const MAX_LINK_LENGTH = 8_000;
/**
 * The longest compressed script to accept, in characters. It exceeds a link's limit, because a saved file holds more.
 */
const MAX_PACKED_LENGTH = 100_000;

/** Encodes a place as a URL fragment. */
export async function toHash({ path, script, isRuleOn, answers, at }: Place): Promise<string> {
  const parts = new URLSearchParams();
  if (script !== null) parts.set("script", await deflate(script));
  if (isRuleOn) parts.set("rule", "on");
  for (const answer of answers) parts.append("a", answer.join("."));
  if (at !== null) parts.set("at", String(at));
  return `#/${path}${parts.size === 0 ? "" : "?"}${parts.toString()}`;
}

/** Reads what `toHash` wrote, and leaves out any part that is corrupt. */
export async function fromHash(hash: string): Promise<Place> {
  const [path = "", query] = hash.replace(/^#\/?/, "").split("?");
  const parts = new URLSearchParams(query);
  const [packed, at] = [parts.get("script"), Number(parts.get("at") ?? NaN)];
  const script = packed === null ? null : await inflate(packed).catch(() => null);
  return {
    path,
    isCorrupt: packed !== null && script === null,
    // Strip the script's comments. The page shows them as explanations, so a crafted link could fake those.
    script: script?.replaceAll(/^#.*/gm, "") ?? null,
    answers: parts.getAll("a").flatMap((answer) => {
      const [, part, choice] = /^(\d+)\.(-1|\d)$/.exec(answer) ?? [];
      return part === undefined ? [] : [[Number(part), Number(choice)] as const];
    }),
    isRuleOn: parts.get("rule") === "on",
    at: Number.isSafeInteger(at) && at >= 0 ? at : null,
  };
}

async function deflate(text: string): Promise<string> {
  const stream = new Blob([text]).stream().pipeThrough(new CompressionStream("deflate-raw"));
  const bytes = new Uint8Array(await new Response(stream).arrayBuffer());
  return btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");
}

async function inflate(packed: string): Promise<string> {
  if (packed.length > MAX_PACKED_LENGTH) throw new RangeError("the link is too long");
  const bytes = Uint8Array.from(atob(packed.replaceAll("-", "+").replaceAll("_", "/")), (char) => char.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate-raw"));
  return new Response(stream).text();
}

/** Host names that only this machine can reach. */
export const LOOPBACK: RegExp = /^((.+\.)?localhost|127\.[\d.]+|\[::1\])$/;

/**
 * The URL at which others can open this page: the address set at build time, or else its current location. Null if only
 * this machine can open it. `SYNOD_PAGE_URL=https://… npm run build page` sets the address.
 */
export function publicAddress(page: Document, { protocol, hostname, href }: Location): string | null {
  const given = page.querySelector<HTMLMetaElement>("meta[name=synod-address]")?.content ?? "";
  if (given !== "") return given;
  return protocol.startsWith("http") && !LOOPBACK.test(hostname) ? href.replace(/[?#].*$/s, "") : null;
}

/** Returns the page as an HTML file that opens at the position in `hash`. */
export function withPlace(html: string, hash: string): string {
  return html.replace(
    /<div id="app"(?: data-place="[^"]*")?>/,
    `<div id="app" data-place="${hash.replaceAll("&", "&amp;")}">`,
  );
}
