// The protocol as the page runs it. It is built on its own, and once more for each rule that a mission switches off.
export { record } from "./recording.ts";
export { EndlessCluster } from "./endless-cluster.ts";
