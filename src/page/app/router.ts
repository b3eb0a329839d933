// The fragment of the URL holds the place, because only that works from a file and from any static host.
import { fromHash, type Place, toHash } from "./share.ts";

/** Counts URL changes. Encoding and decoding a URL are asynchronous, so a result for an earlier change is dropped. */
let changes = 0;
/** The fragment of the screen that is shown. */
let shown = "";

/** Calls `show` now, and after each link, Back and Forward. A saved file begins at `saved`. */
export function route(saved: string, show: (place: Place, visit: number) => void): void {
  const open = async (): Promise<void> => {
    const { hash } = location;
    const place = await fromHash(hash || saved);
    if (hash !== location.hash) return;
    shown = hash;
    show(place, ++changes);
  };
  addEventListener("hashchange", () => void open());
  void open();
}

/** Puts a step into the URL, so that a reload returns to it. Back still leaves the whole screen. */
export async function remember(place: Place): Promise<void> {
  const change = ++changes;
  const hash = await toHash(place);
  if (change !== changes || location.hash !== shown) return;
  try {
    history.replaceState(null, "", hash);
    shown = location.hash;
  } catch {
    // Safari rate-limits `replaceState`. The reader's next step updates the URL again.
  }
}
