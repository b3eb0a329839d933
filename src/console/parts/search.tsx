import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { type Address, linkTo, parseAddress } from "../address.ts";
import { parseKey, showKey } from "../../base/text/byte-text.ts";

/** How long the search box waits after a keystroke before it searches. */
const TYPING_MS = 200;

/** Edits the prefix in the address. */
export function Search({ address: { prefix = "" }, label }: { readonly address: Address; readonly label: string }) {
  const [text, setText] = useState(showKey(prefix));
  const typed = parseKey(text);
  useLayoutEffect(() => {
    if (typed !== prefix) setText(showKey(prefix));
  }, [prefix]);
  useEffect(() => {
    if (typed === prefix) return undefined;
    const timer = setTimeout(
      () => location.replace(linkTo({ ...parseAddress(location.hash), prefix: typed })),
      TYPING_MS,
    );
    return () => clearTimeout(timer);
  }, [typed]);
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      spellcheck={false}
      autocapitalize="off"
      value={text}
      onInput={({ currentTarget }) => setText(currentTarget.value)}
    />
  );
}
