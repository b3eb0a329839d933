import { randomBytes, timingSafeEqual } from "node:crypto";
import { ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";

/** The cluster's keys. Members prove to each other that they hold one; see src/security/cluster-key. */
export interface LinkKeys {
  /** The fingerprints of the keys, newest first. At least one. */
  readonly fingerprints: readonly string[];
  /** Returns a 32-byte proof for `text` that only a holder of the key can compute; null if the key is not accepted. */
  proof(fingerprint: string, text: Uint8Array): Uint8Array | null;
  /** False for a key that was removed, even while it is still accepted. */
  isCurrent(fingerprint: string): boolean;
}

/**
 * The result of handling one frame: a frame to send back, if any, and whether both sides are now authenticated; or the
 * reason to refuse the link.
 */
export type ProofStep = { readonly send: Uint8Array | null; readonly proven: boolean } | { readonly fault: string };

const MAGIC = 0x504e5953; // "SYNP" as bytes
const NONCE_BYTES = 32;
const PROOF_BYTES = 32;
const MAX_FRAME_BYTES = 1_024;
const MAX_FINGERPRINTS = 8;

/** Reasons for closing a link. Keep each within 120 bytes, or it reaches the peer truncated. */
export const FOREIGN_PROOF =
  "the proof is not for this connection: somebody between the members may decrypt their traffic";
export const NOT_ENCRYPTED = "a link with a key needs TLS, but the peer or something between the members prevents it";

const KIND = { question: 1, answer: 2, conclusion: 3 } as const;

/**
 * Whether this frame is part of the authentication handshake. This lets a member without keys report that it needs one.
 */
export function isProofFrame(frame: Uint8Array): boolean {
  return frame.length >= 4 && new ByteReader(frame).u32() === MAGIC;
}

/**
 * One side of the mutual authentication at the start of a link (ISO/IEC 9798-4, mutual authentication in three passes):
 *
 * 1. The dialer sends a nonce and the fingerprints of its keys.
 * 2. The other side picks its newest key that the dialer also has. It sends a nonce and a proof over both nonces.
 * 3. The dialer sends its own proof over both nonces.
 *
 * No key ever leaves its process. Each proof states which side made it and covers fresh nonces, so it can be neither
 * replayed nor reflected.
 *
 * A proof also covers the TLS channel, so a plain connection is refused. An attacker who decrypts the traffic between
 * two members has a channel with each of them, so a proof made for one channel is invalid on the other.
 *
 * After a rotation, both sides prove the new key on the open link (`renewals`). So the link outlives the key with which
 * it began, and a rotation costs no election.
 */
export class LinkProof {
  /** The fingerprint of the newest key that the peer has proved. Empty until the handshake is done. */
  provenKey = "";
  readonly #keys: LinkKeys;
  readonly #dialledByUs: boolean;
  readonly #channel: Uint8Array | null;
  readonly #nonce: Uint8Array;
  /** On the dialed side: the key that it used, and both nonces. */
  #answered: { readonly fingerprint: string; readonly nonces: Uint8Array } | null = null;

  /** `channel` identifies the encrypted connection (`channelId`); null if it is plain. */
  constructor(
    keys: LinkKeys,
    dialledByUs: boolean,
    channel: Uint8Array | null,
    nonce: Uint8Array = randomBytes(NONCE_BYTES),
  ) {
    this.#keys = keys;
    this.#dialledByUs = dialledByUs;
    this.#channel = channel;
    this.#nonce = nonce;
  }

  /** The first frame, sent by the dialer. */
  question(): Uint8Array {
    const { fingerprints } = this.#keys;
    const writer = new ByteWriter().u32(MAGIC).u8(KIND.question).raw(this.#nonce).u8(fingerprints.length);
    for (const fingerprint of fingerprints) writer.text(fingerprint);
    return writer.finish();
  }

  take(frame: Uint8Array): ProofStep {
    if (!isProofFrame(frame)) return { fault: "the peer has no key, but this member requires one" };
    if (this.#channel === null) return { fault: NOT_ENCRYPTED };
    try {
      return this.#read(frame);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return { fault: `malformed proof: ${error.message}` };
    }
  }

  /** A proof of each key for the open link, as hex digits. */
  renewals(): string[] {
    return this.#keys.fingerprints.map((fingerprint) => this.#renewal(fingerprint, this.#dialledByUs));
  }

  /** Takes one of the peer's `renewals`. Returns true if it proves a newer key than before. Ignores any other text. */
  takeRenewal(text: Buffer): boolean {
    if (text.length !== 2 * PROOF_BYTES) return false;
    const newest = this.#keys.fingerprints.find(
      (own) => own === this.provenKey || timingSafeEqual(text, Buffer.from(this.#renewal(own, !this.#dialledByUs))),
    );
    if (newest === undefined || newest === this.provenKey) return false;
    this.provenKey = newest;
    return true;
  }

  /** A renewal needs no nonce, because the channel is unique to this connection. */
  #renewal(fingerprint: string, byDialler: boolean): string {
    const statement = this.#statement(byDialler ? "dialler" : "dialled", Buffer.from("renewal"));
    return Buffer.from(this.#keys.proof(fingerprint, statement) as Uint8Array).toString("hex");
  }

  #read(frame: Uint8Array): ProofStep {
    if (frame.length > MAX_FRAME_BYTES) throw new DecodeError(`a proof of ${frame.length} bytes`);
    const reader = new ByteReader(frame);
    reader.u32();
    const kind = reader.u8();
    if (this.#dialledByUs && kind === KIND.answer) return this.#conclude(reader);
    if (!this.#dialledByUs && kind === KIND.question && this.#answered === null) return this.#answer(reader);
    if (!this.#dialledByUs && kind === KIND.conclusion && this.#answered !== null)
      return this.#verifyConclusion(reader, this.#answered);
    throw new DecodeError(`a frame of kind ${kind} out of turn`);
  }

  #answer(reader: ByteReader): ProofStep {
    const nonce = reader.raw(NONCE_BYTES);
    const nonces = Buffer.concat([nonce, this.#nonce]);
    const count = reader.u8();
    if (count > MAX_FINGERPRINTS) throw new DecodeError(`${count} keys`);
    const known = new Set(Array.from({ length: count }, () => reader.text()));
    const fingerprint = this.#keys.fingerprints.find((own) => known.has(own));
    const proof = fingerprint === undefined ? null : this.#keys.proof(fingerprint, this.#statement("dialled", nonces));
    if (fingerprint === undefined || proof === null)
      return { fault: "the peer has none of the keys that this member accepts" };
    this.#answered = { fingerprint, nonces };
    const send = new ByteWriter().u32(MAGIC).u8(KIND.answer).raw(this.#nonce).text(fingerprint).raw(proof).finish();
    return { send, proven: false };
  }

  #conclude(reader: ByteReader): ProofStep {
    const nonce = reader.raw(NONCE_BYTES);
    const nonces = Buffer.concat([this.#nonce, nonce]);
    const fingerprint = reader.text();
    const fault = this.#check(fingerprint, this.#statement("dialled", nonces), reader.raw(PROOF_BYTES));
    if (fault !== null) return { fault };
    const proof = this.#keys.proof(fingerprint, this.#statement("dialler", nonces));
    if (proof === null) return { fault: "the key was removed during the handshake" };
    return { send: new ByteWriter().u32(MAGIC).u8(KIND.conclusion).raw(proof).finish(), proven: true };
  }

  #verifyConclusion(
    reader: ByteReader,
    { fingerprint, nonces }: { readonly fingerprint: string; readonly nonces: Uint8Array },
  ): ProofStep {
    const fault = this.#check(fingerprint, this.#statement("dialler", nonces), reader.raw(PROOF_BYTES));
    return fault === null ? { send: null, proven: true } : { fault };
  }

  #check(fingerprint: string, text: Uint8Array, proof: Uint8Array): string | null {
    const expected = this.#keys.proof(fingerprint, text);
    if (expected === null) return "the peer uses a key that this member does not accept";
    if (!timingSafeEqual(expected, proof)) return FOREIGN_PROOF;
    this.provenKey = fingerprint;
    return null;
  }

  /** The text to prove: "I hold the key, in this handshake, on this side of it, over this channel". */
  #statement(side: "dialler" | "dialled", nonces: Uint8Array): Uint8Array {
    return Buffer.concat([Buffer.from(`synod link ${side} `), nonces, this.#channel as Uint8Array]);
  }
}
