import { LEADER_FAILURES } from "../workloads.ts";
import { catchUp, join } from "./catching-up.ts";
import { busyCores, largePuts, latency, manyClients, pauseOfWrites } from "./measurements.ts";
import type { Row } from "./row.ts";

export const NETWORK_ROWS: readonly Row[] = [
  ...[2, 60, 200].flatMap((roundTripMs) => [
    { id: `latency-${roundTripMs}`, measure: latency(roundTripMs) },
    { id: `clients-${roundTripMs}`, measure: manyClients(roundTripMs) },
    { id: `sigkill-${roundTripMs}`, measure: pauseOfWrites("SIGKILL", { atMost: 0.6, ofEtcd: true }, { roundTripMs }) },
    { id: `sigterm-${roundTripMs}`, measure: pauseOfWrites("SIGTERM", { atMost: 1.2, ofEtcd: true }, { roundTripMs }) },
  ]),
  ...LEADER_FAILURES.map(({ id, signal, maxRatio }): Row => ({
    id: `${id}-0`,
    direct: true,
    measure: pauseOfWrites(signal, { atMost: maxRatio, ofEtcd: true }, {}),
  })),
  { id: "catch-up", measure: catchUp({ afterElection: false }) },
  { id: "catch-up-after-election", measure: catchUp({ afterElection: true }) },
  { id: "join", measure: join },
  { id: "large-puts", measure: largePuts },
  { id: "busy-cores", measure: busyCores },
];

export const DISK_ROWS: readonly Row[] = [250, 1_000].map((syncMs) => ({
  id: `sync-${syncMs}`,
  direct: true,
  syncMs,
  measure: pauseOfWrites("SIGKILL", { atMost: 10 * syncMs }, { syncMs }),
}));
