import { SeparateMembers, synod } from "../harness/process/separate-members.ts";

/**
 * Starts two members that listen on all addresses, makes them a cluster at the loopback address in the first argument,
 * and writes and reads a key. Prints the value.
 */
const [, , host = "127.0.0.1"] = process.argv;
await SeparateMembers.use(async (members) => {
  const nodes = await Promise.all(
    ["a", "b"].map((name) => members.launch(name, "[::]:0", { nodeOptions: ["--without-key"] })),
  );
  const [first = "", second = ""] = nodes.map(({ url }) => `http://${host}:${new URL(url).port}`);
  await members.bootstrap(null, [first, second]);
  const written = await synod(["kv", "put", "greeting", "hello", "--endpoint", first]);
  const read = await synod(["kv", "get", "greeting", "--endpoint", second]);
  process.stdout.write(written.code === 0 ? `${read.output}\n` : written.output);
});
