import { slot } from "../../../../src/paxos/ids.ts";

/** The report of a peer with an empty log. It agrees with every log, and so opens a link. */
export const EMPTY_LOG_REPORT = {
  type: "logReport",
  name: "peer",
  through: slot(0),
  epochs: [],
  applied: { slot: slot(0), checksum: 0 },
  votes: [],
  boots: [],
  heard: true,
  differsAt: null,
  alarmed: false,
} as const;
