// Runs the load in a pod of the published image, with the client library of that image. The test controls it over HTTP.
import { createServer } from "node:http";
import { SynodClient } from "synod";
import { Audit } from "../../../../src/chaos/audit.ts";
import { checkAll, type Checks } from "../../../../src/chaos/checks.ts";
import { Load } from "../../../../src/chaos/load.ts";
import { overClient, type Send } from "../../../../src/chaos/operations.ts";
import { nowNs } from "../../../../src/chaos/time.ts";
import { SeededRandom } from "../../../../src/simulation/scenario/seeded-random.ts";
import { CONTROL_PORT, type LoadSettings, type Page } from "./settings.ts";

const HOLDERS = 3;
const WORKER_TIMEOUT_MS = 5_000;
const MAX_FETCHED = 20_000;

const settings = JSON.parse(process.env["LOAD"] ?? "") as LoadSettings;
const { endpoints, prefix } = settings;

/** Each client starts with another member, so that they do not all lose their connection at once. */
function connect(number: number, options: { timeoutMs?: number } = {}): SynodClient {
  const first = number % endpoints.length;
  const all = [...endpoints.slice(first), ...endpoints.slice(0, first)];
  const client = new SynodClient({ endpoints: all, ...options });
  client.on("warning", ({ message }) => process.stderr.write(`${new Date().toISOString()} ${message}\n`));
  return client;
}

/** A worker keeps its client through all faults. */
function worker(number: number): Send {
  return overClient(connect(number, { timeoutMs: WORKER_TIMEOUT_MS }).namespace(prefix), {});
}

const load = new Load({ ...settings, random: new SeededRandom(settings.seed) });
const audit = settings.audited === true ? new Audit(load, connect(0), prefix) : null;
await audit?.start();
const workers = Array.from({ length: settings.workers }, (_, number) => worker(number));
for (const send of workers) load.add((number) => load.work(number, send));
for (let count = 0; count < (audit === null ? 0 : HOLDERS); count++)
  load.add((number) => load.hold(number, connect(number).namespace(prefix), {}));

async function finish(): Promise<Checks | undefined> {
  await load.stop();
  await load.readKeys(workers);
  return audit === null ? undefined : checkAll(await audit.finish());
}

function pageFrom(from: number): Page {
  const operations = load.operations.slice(from, from + MAX_FETCHED);
  return { operations, underWay: operations.length < MAX_FETCHED ? [...load.underWay] : null };
}

const ROUTES: Readonly<Record<string, (argument: number) => unknown>> = {
  time: nowNs,
  operations: pageFrom,
  epoch: () => load.beginEpoch(),
  finish,
};

// The proxy of the API server does not repeat a POST if this server closes an idle connection under it.
createServer({ keepAliveTimeout: 0 }, (request, response) => {
  const [, name = "", argument] = (request.url ?? "").split("/");
  Promise.resolve(ROUTES[name]?.(Number(argument))).then(
    (result) => response.end(JSON.stringify(result ?? null)),
    (error: unknown) => response.writeHead(500).end(String(error)),
  );
}).listen(CONTROL_PORT);
process.once("SIGTERM", () => process.exit(0));
