import type { ErrorBody } from "../../base/errors/synod-error.ts";

/** A message from the member's thread. The only message in the other direction asks it to stop. */
export type Report =
  | { readonly type: "listening"; readonly url: string }
  | { readonly type: "failed" | "warning"; readonly error: ErrorBody };
