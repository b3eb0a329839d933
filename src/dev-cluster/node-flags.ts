/**
 * Node.js options for members. They take effect only on Node's own command line.
 *
 * Most allocations are garbage within a millisecond, and a young generation of this size frees them at almost no cost.
 * V8 counts the log's buffers toward the old generation. With its default size, a busy member would run a full
 * collection twice a second, although most of those buffers are still in use.
 */
export const MEMBER_NODE_FLAGS: readonly string[] = [
  "--min-semi-space-size=16",
  "--max-semi-space-size=16",
  "--initial-old-space-size=128",
];
