import { showKey } from "../../base/text/byte-text.ts";

/** Untrusted bytes. Their writing direction cannot affect the text around them. */
export function Bytes({ of }: { readonly of: string }) {
  return (
    <bdi dir="ltr" title={showKey(of)}>
      {showKey(of)}
    </bdi>
  );
}
