import type { System, Writer } from "../systems/system.ts";

const CLIENTS = 8;

/** The largest value that synod takes. */
export const MIB_VALUE = "v".repeat(1024 * 1024);

/** Runs `client` eight times at once, each with its own writer to `member`. The default is the leader. */
export async function runWriters(
  system: System,
  client: (writer: Writer) => Promise<void>,
  member?: string,
): Promise<void> {
  const target = member ?? (await system.leader());
  const writers = await Promise.all(Array.from({ length: CLIENTS }, () => system.writer(target)));
  await Promise.all(writers.map(client)).finally(() => writers.forEach((writer) => writer.close()));
}
