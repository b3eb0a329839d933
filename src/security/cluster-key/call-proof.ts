import { timingSafeEqual } from "node:crypto";
import type { KeyRing } from "./key-ring.ts";

/**
 * The first request on a TLS connection from a caller with the cluster key. The caller and the member each prove in
 * `PROOF_HEADER` that they hold the key.
 */
export const PROOF_PATH = "/v1/key-proof";
export const PROOF_HEADER = "synod-proof";

/** A proof says which side created it, so that it cannot be replayed to its sender. */
export type Side = "caller" | "member";

/** The header with one proof for each key. It is valid only on the TLS connection that has this `channel` id. */
export function proveKeys(keys: KeyRing, side: Side, channel: Uint8Array): string {
  return keys.fingerprints.map((fingerprint) => proofOf(keys, fingerprint, side, channel)).join(",");
}

/** The fingerprint of the newest key for which `header` has a valid proof, or null. */
export function provenKey(keys: KeyRing, side: Side, channel: Uint8Array, header: string): string | null {
  const proofs = header.split(",", 8).map((proof) => Buffer.from(proof));
  const isProven = (fingerprint: string): boolean => {
    const expected = Buffer.from(proofOf(keys, fingerprint, side, channel));
    return proofs.some((proof) => proof.length === expected.length && timingSafeEqual(proof, expected));
  };
  return keys.fingerprints.find(isProven) ?? null;
}

function proofOf(keys: KeyRing, fingerprint: string, side: Side, channel: Uint8Array): string {
  const statement = Buffer.concat([Buffer.from(`synod call ${side} `), channel]);
  return Buffer.from(keys.proof(fingerprint, statement) as Uint8Array).toString("hex");
}
