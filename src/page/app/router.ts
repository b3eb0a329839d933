// Keeps the reader's screen and step in the URL fragment, because only that works from a file and any static host.
import { fromHash, type Place, toHash } from "./share.ts";

/** Counts URL changes. Encoding and decoding a URL are asynchronous, so a result for an earlier change is dropped. */
let changes = 0;
/** The fragment of the screen that is shown. */
let shown = "";

/** Calls `show` now, and whenever the URL fragment changes. A page saved as a file has its fragment in `saved`. */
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

/** Saves the reader's step in the URL, for a reload. Adds no history entry, so Back returns to the previous screen. */
export async function remember(place: Place): Promise<void> {
  const change = ++changes;
  const hash = await toHash(place);
  if (change !== changes || location.hash !== shown) return;
  try {
    history.replaceState(null, "", hash);
    shown = location.hash;
  } catch {
    // Ignore the error: Safari rate-limits `replaceState`, and the reader's next step updates the URL again.
  }
}
