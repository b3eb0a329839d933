import type { IncomingMessage, ServerResponse } from "node:http";
import { PROOF_HEADER, proveKeys, provenKey } from "../../src/security/cluster-key/call-proof.ts";
import { channelId } from "../../src/security/cluster-key/channel-id.ts";
import type { KeyRing } from "../../src/security/cluster-key/key-ring.ts";

/** Answers a caller's proof as a member does. Returns the fingerprint of the proven key, or null for a refusal. */
export function answerProof(keys: KeyRing | null, request: IncomingMessage, response: ServerResponse): string | null {
  const channel = channelId(request.socket) as Uint8Array;
  const key = keys === null ? null : provenKey(keys, "caller", channel, String(request.headers[PROOF_HEADER]));
  if (keys === null || key === null) response.writeHead(401).end();
  else response.writeHead(204, { [PROOF_HEADER]: proveKeys(keys, "member", channel) }).end();
  return key;
}
