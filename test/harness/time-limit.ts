/**
 * The limit itself, or no limit under `.ci/run`. A shared machine can stall for seconds, and the same commit must
 * always get the same verdict there.
 */
export const timeLimit = (ms: number): number => (process.env["SYNOD_TIME_LIMITS"] === "off" ? Infinity : ms);
