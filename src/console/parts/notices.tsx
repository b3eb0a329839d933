import type { Coverage, Freshness } from "../answers.ts";
import type { Polled } from "../api.ts";
import { reveal } from "../../base/text/byte-text.ts";

/** Says why an answer is missing, old or partial. */
export function Notices({ of: { data, error } }: { readonly of: Polled<object> }) {
  const { isStale, missing = [] }: Partial<Freshness & Coverage> = data ?? {};
  if (error !== undefined) return <Warning text={`${reveal(error)}${data ? " What you see is out of date." : ""}`} />;
  if (data === undefined) return <p class="hint">Loading…</p>;
  if (isStale) return <Warning text="No quorum confirmed this. It is one member's copy, and may be out of date." />;
  return missing.length === 0 ? null : (
    <Warning text={`This leaves out ${missing.join(", ")}, which did not answer.`} />
  );
}

export function Warning({ text }: { readonly text: string }) {
  return (
    <p class="warning" role="alert">
      {text}
    </p>
  );
}
