import { Counter, Gauge, type Registry } from "prom-client";
import type { PeerSample } from "./sample.ts";

type CountField = "sentMessages" | "sentBytes" | "receivedMessages" | "receivedBytes" | "dropped" | "connects";

const COUNTS: Readonly<Record<CountField, readonly [name: string, help: string]>> = {
  sentMessages: ["synod_peer_sent_messages_total", "Messages sent to the peer."],
  sentBytes: ["synod_peer_sent_bytes_total", "Bytes of messages sent to the peer, without WebSocket headers."],
  receivedMessages: ["synod_peer_received_messages_total", "Messages received from the peer."],
  receivedBytes: [
    "synod_peer_received_bytes_total",
    "Bytes of messages received from the peer, without WebSocket headers.",
  ],
  dropped: [
    "synod_peer_dropped_messages_total",
    "Messages to the peer that were dropped: there was no link, or its queue was full.",
  ],
  connects: ["synod_peer_connects_total", "Times that a link to the peer was established."],
};

/** Link metrics, with one series for each other member, and for each removed member that is still linked. */
export class PeerMetrics {
  readonly #linkUp: Gauge<"peer">;
  readonly #refused: Gauge<"peer">;
  readonly #lag: Gauge<"peer">;
  readonly #roundTrip: Gauge<"peer">;
  readonly #queuedBytes: Gauge<"peer">;
  readonly #counts: readonly (readonly [CountField, Counter<"peer">])[];

  constructor(registry: Registry) {
    const gauge = (name: string, help: string): Gauge<"peer"> =>
      new Gauge({ name, help, labelNames: ["peer"], registers: [registry] });
    this.#linkUp = gauge("synod_peer_link_up", "1 while the member is connected to the peer.");
    this.#refused = gauge(
      "synod_peer_link_refused",
      "1 while there is no link because one side refuses it. GET /v1/status says why.",
    );
    this.#lag = gauge(
      "synod_peer_lag_slots",
      "The number of chosen slots the peer is missing. Only the leader reports this.",
    );
    this.#roundTrip = gauge("synod_peer_round_trip_seconds", "The recent peak of the round trip to the peer.");
    this.#queuedBytes = gauge("synod_peer_queued_bytes", "The bytes in the send queue to the peer.");
    this.#counts = (Object.keys(COUNTS) as CountField[]).map((field) => {
      const [name, help] = COUNTS[field];
      return [field, new Counter({ name, help, labelNames: ["peer"], registers: [registry] })] as const;
    });
  }

  /** Removes the series for peers that are no longer in the sample. */
  set(peers: readonly PeerSample[]): void {
    for (const gauge of [this.#linkUp, this.#refused, this.#lag, this.#roundTrip, this.#queuedBytes]) gauge.reset();
    for (const [, counter] of this.#counts) counter.reset();
    for (const sample of peers) this.#set(sample);
  }

  #set(sample: PeerSample): void {
    const peer = sample.name;
    this.#linkUp.set({ peer }, sample.up ? 1 : 0);
    this.#refused.set({ peer }, sample.refused ? 1 : 0);
    if (sample.lagSlots !== null) this.#lag.set({ peer }, sample.lagSlots);
    if (sample.roundTripSeconds !== null) this.#roundTrip.set({ peer }, sample.roundTripSeconds);
    this.#queuedBytes.set({ peer }, sample.queuedBytes);
    for (const [field, counter] of this.#counts) counter.inc({ peer }, sample[field]);
  }
}
