/**
 * Node.js options for members. Most allocations are garbage within a millisecond. A young generation of this size frees
 * them at no cost; with a smaller one they reach the old generation, which is then collected every second, taking a
 * tenth of the CPU time. Node accepts these options only on the command line, not in `NODE_OPTIONS`.
 */
export const MEMBER_NODE_FLAGS: readonly string[] = ["--min-semi-space-size=16", "--max-semi-space-size=32"];
