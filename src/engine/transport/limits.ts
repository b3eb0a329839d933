const KIB = 1024;
const MIB = 1024 * KIB;

/** The limits and timeouts of the transport. All members of a cluster must agree on `frameBytes` and `messageBytes`. */
export interface TransportLimits {
  /** The maximum size of a WebSocket frame, including the headers of the messages in it (rule 26, bounded work). */
  readonly frameBytes: number;
  /** The maximum size of a message. Sending a larger one is a bug in the caller. */
  readonly messageBytes: number;
  /** The maximum bytes queued for one peer, in our queue and its socket together. */
  readonly queueBytes: number;
  /** The part of `queueBytes` that only urgent messages may use, so that a long catch-up cannot block heartbeats. */
  readonly urgentReserveBytes: number;
  /** Bulk frames go to the socket only while fewer bytes than this are buffered in it. */
  readonly bulkLowWaterBytes: number;
  /** The maximum number of links to members that are not in our list. */
  readonly unknownLinks: number;
  /**
   * The maximum number of inbound connections that have not sent a hello yet. The same number of extra connections is
   * reserved for addresses that have none pending.
   */
  readonly pendingHandshakes: number;
  /**
   * The total timeout for resolving the address, connecting, TLS and upgrading: four round trips. It doubles after each
   * timeout, up to four times this value.
   */
  readonly dialTimeoutMs: number;
  /**
   * The timeout for authentication and the peer's hello. It allows for two and a half round trips plus `challengeMs`.
   */
  readonly handshakeTimeoutMs: number;
  /**
   * The timeout for a link to prove that it is alive when another process connects with the same member id. Shorter
   * than `handshakeTimeoutMs`, because that process is waiting for our hello.
   */
  readonly challengeMs: number;
  /** How long a peer that may be gone has to send any byte. Writes that were forwarded to it wait this long. */
  readonly probeMs: number;
  /** How often a quiet link is pinged. */
  readonly pingIntervalMs: number;
  /** A link is considered dead after this many consecutive ping intervals without receiving a byte. */
  readonly silentIntervals: number;
  readonly backoffMinMs: number;
  readonly backoffMaxMs: number;
  /** A link that was up for this long resets the backoff. */
  readonly backoffResetMs: number;
  /** The timeout for the closing handshake, after which the socket is destroyed. */
  readonly closeTimeoutMs: number;
}

export const DEFAULT_LIMITS: TransportLimits = {
  frameBytes: 256 * KIB,
  messageBytes: 20 * MIB,
  queueBytes: 32 * MIB,
  urgentReserveBytes: 4 * MIB,
  bulkLowWaterBytes: 512 * KIB,
  unknownLinks: 16,
  pendingHandshakes: 64,
  dialTimeoutMs: 1_000,
  handshakeTimeoutMs: 3_000,
  challengeMs: 1_000,
  probeMs: 700,
  pingIntervalMs: 1_000,
  silentIntervals: 5,
  backoffMinMs: 50,
  backoffMaxMs: 1_000,
  backoffResetMs: 5_000,
  closeTimeoutMs: 250,
};
