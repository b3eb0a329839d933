import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { defineMachine, startReplica } from "synod-replica";

const queue = defineMachine({
  version: 1,
  initial: { waiting: [], running: new Map(), done: [] },
  apply(state, { add, take, finish }, context) {
    for (const [id, job] of state.running) {
      if (job.deadline > context.logTimeMs) continue;
      state.running.delete(id);
      state.waiting.push(job);
    }
    if (add !== undefined) return { waiting: state.waiting.push({ id: add }) };
    if (take) {
      const job = state.waiting.shift();
      if (job === undefined) return {};
      job.deadline = context.logTimeMs + 1_000;
      state.running.set(job.id, job);
      return { id: job.id };
    }
    state.done.push(state.running.get(finish).id);
    return { finished: state.running.delete(finish) };
  },
  queries: { all: ({ waiting, running, done }) => ({ waiting, running: [...running.values()], done }) },
});

const { NAME, PEERS, KEY, PORT } = process.env;
const replica = await startReplica(queue, { name: NAME, data: `data/${NAME}`, peers: PEERS, key: KEY });
process.on("SIGTERM", () => replica.close().then(() => process.exit()));
await replica.ready();

createServer(async (request, response) => {
  const answer = request.method === "POST" ? replica.execute(await json(request)) : replica.query.all();
  response.setHeader("version", replica.version);
  response.end(JSON.stringify(await answer.catch(({ code }) => ({ code }))));
}).listen(Number(PORT), "127.0.0.1", () => console.log("ready"));
